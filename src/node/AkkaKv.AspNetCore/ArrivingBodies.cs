namespace AkkaKv.AspNetCore;

/// <summary>
/// The request bodies that are being received, the oldest first. If there is no space for another one, the oldest is refused unless it is
/// young, so that slow senders cannot keep out all others.
/// </summary>
internal sealed class ArrivingBodies(TimeProvider clock)
{
    private static readonly TimeSpan SafeAge = TimeSpan.FromSeconds(2);

    private readonly Lock turn = new();
    private readonly LinkedList<ArrivingBody> bodies = new();

    /// <summary>Adds a body; cancelling its source refuses it.</summary>
    public LinkedListNode<ArrivingBody> Add(CancellationTokenSource refusal)
    {
        lock (turn)
            return bodies.AddLast(new ArrivingBody(clock.GetTimestamp(), refusal));
    }

    /// <summary>Removes a body that is complete or was refused.</summary>
    public void Remove(LinkedListNode<ArrivingBody> body)
    {
        lock (turn)
        {
            if (body.List is not null)
                bodies.Remove(body);
        }
    }

    /// <summary>Refuses the oldest body, unless it is young.</summary>
    public void RefuseOldest()
    {
        CancellationTokenSource refusal;
        lock (turn)
        {
            if (bodies.First is not { } oldest || clock.GetElapsedTime(oldest.Value.Since) < SafeAge)
                return;
            bodies.RemoveFirst();
            refusal = oldest.Value.Refusal;
        }

        try
        {
            refusal.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The body is complete in the meantime.
        }
    }
}

/// <summary>One body that is being received.</summary>
internal readonly record struct ArrivingBody(long Since, CancellationTokenSource Refusal);
