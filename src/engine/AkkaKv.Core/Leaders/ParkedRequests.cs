using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Leaders;

/// <summary>The requests that wait at a leader before they begin: for a hold, a record, a page, a majority, or the leader itself.</summary>
/// <remarks>
/// Transactions that hold keys in several steps could wait for each other in a circle. So an older one that has waited for a moment ends
/// the holds of a younger one, unless that is prepared. Source: wound-wait; Rosenkrantz, Stearns and Lewis 1978.
/// </remarks>
internal sealed class ParkedRequests(HeldKeys holds)
{
    // A hold without a circle usually ends sooner.
    private static readonly TimeSpan WoundPatience = TimeSpan.FromMilliseconds(10);

    // In the order of their arrival.
    private readonly List<OpenRequest> _all = [];

    // Those that wait here, or run at the host as programs.
    private readonly HashSet<(ulong Origin, ulong Number)> _open = [];

    public int Count => _all.Count;

    /// <summary>A request waits for something else than a hold or a lock.</summary>
    public bool MayAwaitEntry => _all.Exists(static open => open is { Blocker: null, Sleep: null });

    public bool Has(LogRequestId request) => _open.Count > 0 && _open.Contains((request.Origin, request.Number));

    public bool WaitsFor(LeaderTransaction holder) => _all.Exists(open => open.Blocker == holder);

    public void Add(OpenRequest open)
    {
        _all.Add(open);
        Open(open.Request.Id);
    }

    /// <summary>Makes a repetition of a request wait for the same response.</summary>
    public void Open(LogRequestId request) => _open.Add((request.Origin, request.Number));

    public void Close(LogRequestId request) => _open.Remove((request.Origin, request.Number));

    /// <summary>Offers each request, oldest first, except those whose holds still last.</summary>
    /// <param name="tryEnd">False when the request waits further.</param>
    public void Resume(IActorContext context, Func<IActorContext, OpenRequest, bool> tryEnd)
    {
        int kept = 0;
        for (int at = 0; at < _all.Count; at++)
        {
            OpenRequest open = _all[at];
            if ((open.Blocker is not { Stage: not HoldStage.Ended } && !(context.Now < open.Sleep?.Until))
                || context.Now >= open.Deadline)
            {
                Close(open.Request.Id);
                (open.Blocker, open.Sleep) = (null, null);
                if (tryEnd(context, open))
                    continue;
                Open(open.Request.Id);
            }

            _all[kept++] = open;
        }

        _all.RemoveRange(kept, _all.Count - kept);
    }

    /// <summary>A lock of this register has changed, so the reads that wait for their turn look again.</summary>
    public void Wake(StoreKey register)
    {
        foreach (OpenRequest open in _all)
        {
            if (register.Equals(open.Sleep?.Key))
                (open.Sleep, holds.HasNews) = (null, true);
        }
    }

    public void Wound(TimeSpan now)
    {
        foreach (OpenRequest open in _all)
        {
            if (open is { Request.Task: TransactionTask task, Blocker: { Stage: HoldStage.Running } holder }
                && now - open.ArrivedAt >= WoundPatience && task.Transaction.IsOlderThan(holder.Id))
                holds.End(holder);
        }
    }

    /// <summary>The transaction has ended, so a task that still waits must not take keys for it.</summary>
    public void Cancel(ulong transaction)
    {
        foreach (OpenRequest open in _all)
        {
            LeaderTask task = open.Request.Task;
            if (((task as TransactionTask)?.Transaction ?? (task as BlockTask)?.Transaction)?.Number == transaction)
                (open.HasFailed, open.Blocker, holds.HasNews) = (true, null, true);
        }
    }

    public List<OpenRequest> TakeAll()
    {
        List<OpenRequest> all = [.. _all];
        _all.Clear();
        _open.Clear();
        return all;
    }
}
