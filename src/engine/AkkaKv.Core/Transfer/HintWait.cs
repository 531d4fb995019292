using AkkaKv.Api.Reasons;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transfer;

/// <summary>The hints on a node that leaves: it may leave only when all are delivered or stored by another member.</summary>
internal sealed class HintWait(int partitions)
{
    private readonly SortedDictionary<NodeId, long> _kept = [];
    private readonly SortedSet<int> _missing = [];
    private TimeSpan _since;

    /// <summary>All partitions have replied, and none has hints.</summary>
    public bool IsOver { get; private set; }

    public Reason Waiting { get; private set; } = Reason.None;

    public void Ask(IActorContext context)
    {
        _kept.Clear();
        _missing.Clear();
        for (int partition = 0; partition < partitions; partition++)
        {
            _missing.Add(partition);
            context.Send(new Address(context.Self.Node, ActorRole.Hints, (ulong)partition), new HintsStatusRequest(context.Self));
        }
    }

    /// <returns>True when it was the last reply.</returns>
    public bool Take(IActorContext context, HintsStatusResponse response)
    {
        if (!_missing.Remove(response.Partition))
            return false;
        foreach (HintBacklog backlog in response.Backlogs)
            _kept[backlog.Target] = _kept.GetValueOrDefault(backlog.Target) + backlog.Keys;
        if (_missing.Count > 0)
            return false;
        IsOver = _kept.Count == 0;
        _since = Waiting.IsNone ? context.Now : _since;
        Waiting = IsOver ? Reason.None : TransferReasons.HintsLeft(
            context.Self.Node.Name,
            _kept.Values.Sum(),
            [.. _kept.Keys.Select(target => target.Name)],
            (long)(context.Now - _since).TotalSeconds);
        return true;
    }
}
