using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Replica;

/// <summary>An owner's one vote on the accepts of a message. See ADR 133.</summary>
/// <remarks>
/// Invariant: it names the whole batch only if each accept is durable, and had the promised term of its own partition then. Otherwise it
/// lists the granted ones, and each exception has a vote of its own.
/// </remarks>
internal sealed class BatchVote(AcceptsRequest batch)
{
    private HashSet<ulong>? _exceptions;
    private int _open = batch.Accepts.Length;

    /// <summary>Leaves out an accept that is not staged. All of them precede the first response of the store.</summary>
    public void Except(ulong ticket)
    {
        (_exceptions ??= []).Add(ticket);
        _open--;
    }

    /// <summary>The store has answered an accept. The last one gives the vote.</summary>
    public void End(ulong ticket, bool isGranted, Outbox<ulong> votes)
    {
        Invariant.Require(_open > 0, "each accept of a batch ends once", ticket);
        if (isGranted)
            _open--;
        else
            Except(ticket);
        if (_open > 0)
            return;
        if (_exceptions is null)
        {
            votes.Add(batch.ReplyTo, batch.Ticket);
            return;
        }

        foreach (Accept accept in batch.Accepts)
        {
            if (!_exceptions.Contains(accept.Ticket))
                votes.Add(batch.ReplyTo, accept.Ticket);
        }
    }
}
