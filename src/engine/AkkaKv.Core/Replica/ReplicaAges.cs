using AkkaKv.Core.Kernel;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Asks how long a replica has held dead versions. Sent only within a node.</summary>
/// <param name="Keys">With their <see cref="VersionHash"/>.</param>
internal sealed record ReplicaAgesRequest(IReadOnlyList<(StoreKey Key, ulong Version)> Keys, Address ReplyTo) : Message;

/// <param name="Ages">For each key, how long the replica has held that dead version or nothing; null if it has anything else.</param>
internal sealed record ReplicaAgesResponse(IReadOnlyList<TimeSpan?> Ages) : Message;

/// <summary>Answers a <see cref="ReplicaAgesRequest"/> from the index. See ADR 119.</summary>
internal sealed class ReplicaAges(UnreadWrites unread, ReplicaPages pages)
{
    // An absent key has no time of its own, so it counts from the last removal that may have taken a value.
    private TimeSpan _lostAt;

    public void OnDurable(IActorContext context, StagedWrite<SiblingSet, ReplicaChange> write)
    {
        if (write.Record.Seen.IsEmpty && write.Changes[0] is not ReplicaChange.Forget { Request.ClearStamp: null })
            _lostAt = context.Now;
    }

    public void Answer(IActorContext context, ReplicaAgesRequest request) =>
        context.Send(request.ReplyTo, new ReplicaAgesResponse([.. request.Keys.Select(one => AgeOf(context, one.Key, one.Version))]));

    private TimeSpan? AgeOf(IActorContext context, StoreKey key, ulong version)
    {
        // The fetch of a large value has no deadline, so it may outlast the grace.
        if (!unread.IsAtRest(key) || pages.CatchUps.Has(key))
            return null;
        if (context.Store.DeadOf(key) is { } dead)
            return dead.Version == version ? dead.Age : null;
        return context.Store.VersionOf(key) == VersionHash.Absent ? context.Now - _lostAt : null;
    }
}
