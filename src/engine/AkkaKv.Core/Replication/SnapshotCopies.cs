using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Replication;

/// <summary>Copies the states of leaders to this node, by comparing the Merkle trees of their groups' partitions.</summary>
/// <remarks>
/// A leader's store had the prefix before the leader named it. So each comparison that begins after the request includes that prefix.
/// All copies share one run of anti-entropy, which is replaced whenever they or the ring change. Compared partitions stay done.
/// </remarks>
internal sealed class SnapshotCopies
{
    // At most one for each member.
    private readonly List<Copy> _copies = [];

    // The run that anti-entropy has, and the damaged keys that it has reported.
    private (ulong Number, long RingEpoch, long DamagedKeys) _run;
    private bool _hasChanged;

    public void Begin(HostedMember member, CopySnapshot request)
    {
        _copies.RemoveAll(copy => copy.Member == member);
        _copies.Add(new Copy(member, request, [.. member.Group.Partitions]));
        _hasChanged = true;
    }

    public void OnCompared(CompareResponse response)
    {
        if (response.Run != _run.Number || _hasChanged)
            return;
        bool isDamaged = response.DamagedKeys > _run.DamagedKeys;
        _run.DamagedKeys = response.DamagedKeys;
        foreach (ExchangePair pair in response.Done)
        {
            foreach (Copy copy in _copies)
                copy.IsDamaged |= copy.Source == pair.Peer && copy.Left.Remove(pair.Partition) && isDamaged;
        }
    }

    /// <summary>Reports the copies that have ended to their members. The leader asks again for one that has failed.</summary>
    public void Report()
    {
        for (int at = _copies.Count - 1; at >= 0; at--)
        {
            Copy copy = _copies[at];
            bool hasFailed = copy.IsDamaged || !copy.Member.MayCopy(copy.Request);
            if (copy.Left.Count > 0 && !hasFailed)
                continue;
            _copies.RemoveAt(at);
            _hasChanged |= copy.Left.Count > 0;
            copy.Member.OnSnapshotCopied(copy.Request, isComplete: !hasFailed);
        }
    }

    public void Flush(IActorContext context, long ringEpoch)
    {
        if (!_hasChanged && (_copies.Count == 0 || ringEpoch == _run.RingEpoch))
            return;
        (_run, _hasChanged) = ((context.Random.NextUInt64(), ringEpoch, 0), false);
        ExchangePair[] pairs = [.. _copies.SelectMany(static copy => copy.Left.Select(at => new ExchangePair(at, copy.Source))).Distinct()];
        context.Send(
            context.Self with { Role = ActorRole.AntiEntropy },
            new CompareStartRequest(_run.Number, ringEpoch, pairs, IsPushOnly: false, context.Self)
            {
                IsFetchOnly = true,
                IsOfSnapshots = true,
            });
    }

    /// <param name="Left">The partitions that are not compared yet.</param>
    private sealed record Copy(HostedMember Member, CopySnapshot Request, SortedSet<int> Left)
    {
        public NodeId Source => Member.Group.Members[Request.From];

        /// <summary>A key could not be read, so the copy may lack it.</summary>
        public bool IsDamaged { get; set; }
    }
}
