using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Reports a write as durable when the store receives it.</summary>
internal sealed class AcknowledgesEarly : Mutation
{
    public override Message? In(IActorContext context, Message message) => message switch
    {
        Early early => early.Done,
        StoreWriteResponse => null,
        _ => message,
    };

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is StoreWriteRequest write)
            context.Send(context.Self, new Early(new StoreWriteResponse(write.Ticket, StoreOutcome.Done)));
        return message;
    }

    private sealed record Early(StoreWriteResponse Done) : Message;
}

/// <summary>Stores a received object instead of merging it.</summary>
internal sealed class MergesByOverwriting : Mutation
{
    private const ulong OwnTickets = 1UL << 60;
    private readonly Dictionary<ulong, ReplicaMergeRequest> _merges = [];
    private ulong _next = OwnTickets;

    public override Message? In(IActorContext context, Message message)
    {
        if (message is ReplicaMergeRequest merge)
        {
            _merges.Add(++_next, merge);
            context.Send(
                new Address(context.Self.Node, ActorRole.Store, 0), new StoreWriteRequest(merge.Key, merge.Object, _next, context.Self));
            return null;
        }

        if (message is not StoreWriteResponse done || !_merges.Remove(done.Ticket, out ReplicaMergeRequest? written))
            return message;
        context.Send(written.ReplyTo,
            new ReplicaMergeResponse(written.Ticket, done.Outcome == StoreOutcome.Done ? ReplicaOutcome.Done : ReplicaOutcome.StoreFailed));
        return null;
    }
}

/// <summary>Reaps a tombstone immediately: an object with only deleted siblings is stored as empty.</summary>
internal sealed class ReapsTombstonesAtOnce : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not StoreWriteRequest write || !SiblingSetCodec.TryDecode(write.Object, out SiblingSet set))
            return message;
        foreach (VersionedValue value in set.Values)
        {
            if (!value.Content.IsTombstone)
                return message;
        }

        return write with { Object = default };
    }
}

/// <summary>Lets every write replace everything that the replica holds.</summary>
internal sealed class TreatsEveryWriteAsLast : Mutation
{
    public override Message? In(IActorContext context, Message message) =>
        message is ReplicaPutRequest put ? put with { LastWriteWins = true } : message;
}

/// <summary>Counts the tombstone that a write replaces as a sibling of the write, so that its writer gets no context.</summary>
internal sealed class CountsReplacedTombstones : Mutation
{
    private readonly HashSet<StoreKey> _deleted = [];
    private readonly HashSet<Dot> _afterDelete = [];

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is StoreWriteRequest write && SiblingSetCodec.TryDecode(write.Object, out SiblingSet set))
            Note(write.Key, set);
        return message is ReplicaPutResponse done && _afterDelete.Contains(done.Dot) ? done with { Siblings = done.Siblings + 1 } : message;
    }

    private void Note(StoreKey key, SiblingSet set)
    {
        bool wasDeleted = _deleted.Remove(key);
        foreach (VersionedValue value in set.Values)
        {
            if (value.Content.IsTombstone)
                _deleted.Add(key);
            else if (wasDeleted)
                _afterDelete.Add(value.Dot);
        }
    }
}

/// <summary>Behaves differently in each run, like an actor that uses a clock or a static field.</summary>
internal sealed class KnowsMoreThanItsMessages : Mutation
{
    private static int _calls;

    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is ReplicaReadResponse && Interlocked.Increment(ref _calls) % 1000 == 0 ? null : message;
}

/// <summary>Computes the expiry from the time at which the write arrives at the replica.</summary>
internal sealed class ExpiresFromArrival : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not ReplicaPutRequest { Content.ExpiresAtMillis: not 0 } put)
            return message;
        long span = put.Content.ExpiresAtMillis - put.Content.WrittenAtMillis;
        return put with { Content = put.Content with { ExpiresAtMillis = context.WallNow.ToUnixTimeMilliseconds() + span } };
    }
}

/// <summary>Forwards its messages to the first node, whichever that is.</summary>
internal sealed class PassesOnToFirstNode : Mutation
{
    private static readonly NodeId First = new("node-1");

    public override Message? In(IActorContext context, Message message)
    {
        var unused = new Address(context.Self.Node, ActorRole.Request, ulong.MaxValue);
        if (message is ReplicaMergeRequest merge && context.Self.Node != First)
            context.Send(context.Self with { Node = First }, merge with { ReplyTo = unused });
        return message;
    }
}
