using AkkaKv.Api.Reasons;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transfer;

/// <summary>The comparison of a task: the requested pairs, and those that are not compared yet.</summary>
internal sealed class ComparePart(long ringEpoch, SourceChoice choice)
{
    private readonly SortedDictionary<int, SortedSet<NodeId>> _left = [];
    private ulong _run;
    private Reason _waiting = Reason.None;
    private TimeSpan _waitingSince;

    public bool HasBegun { get; private set; }

    public void Begin(IActorContext context, IReadOnlyList<ExchangePair> pairs, bool isPushOnly)
    {
        HasBegun = true;
        _run = context.Random.NextUInt64();
        _left.Clear();
        foreach (IGrouping<int, NodeId> peers in pairs.GroupBy(static pair => pair.Partition, static pair => pair.Peer))
            _left.Add(peers.Key, [.. peers]);
        _waiting = Reason.None;
        _waitingSince = context.Now;
        context.Send(Of(context), new CompareStartRequest(_run, ringEpoch, pairs, isPushOnly, context.Self));
    }

    /// <returns>True when all pairs are compared.</returns>
    public bool Take(CompareResponse response)
    {
        if (!HasBegun || response.Run != _run)
            return false;
        foreach (ExchangePair pair in response.Done)
        {
            if (_left.TryGetValue(pair.Partition, out SortedSet<NodeId>? peers) && peers.Remove(pair.Peer) && peers.Count == 0)
                _left.Remove(pair.Partition);
        }

        _waiting = response.Waiting;
        return _left.Count == 0;
    }

    /// <summary>Whether a partition was compared with all nodes that it had to be compared with.</summary>
    public bool IsDone(int partition) => HasBegun && !_left.ContainsKey(partition);

    public Reason WaitingAt(TimeSpan now)
    {
        SortedSet<NodeId> peers = [.. _left.Values.SelectMany(static left => left)];
        Reason lost = choice.Lost(peers, now);
        if (!lost.IsNone)
            return lost;
        return _waiting.IsNone
            ? Reason.None
            : Reason.Join(_waiting, ComparisonReasons.ComparingFor((long)(now - _waitingSince).TotalSeconds));
    }

    /// <summary>Ends a comparison that may be under way, because another task replaces this one.</summary>
    public static void Cancel(IActorContext context) =>
        context.Send(Of(context), new CompareStartRequest(context.Random.NextUInt64(), 0, [], false, context.Self));

    private static Address Of(IActorContext context) => new(context.Self.Node, ActorRole.AntiEntropy, 0);
}
