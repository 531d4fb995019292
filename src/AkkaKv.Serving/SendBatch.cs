namespace AkkaKv.Serving;

/// <summary>Lets an event loop first make the responses of a turn, and then send them one after the other. See ADR 54.</summary>
internal sealed class SendBatch
{
    // Bounds the delay of the first response.
    private const int SendsMax = 32;

    [ThreadStatic]
    private static SendBatch? s_current;

    private readonly Queue<Action> _sends = new(SendsMax);

    /// <summary>The batch that this thread has begun; else null.</summary>
    public static SendBatch? Current => s_current;

    public bool IsFull => _sends.Count >= SendsMax;

    public void Begin() => s_current = this;

    public void Add(Action send) => _sends.Enqueue(send);

    /// <summary>Runs the sends in their order.</summary>
    public void End()
    {
        s_current = null;
        while (_sends.TryDequeue(out Action? send))
            send();
    }
}
