using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Waits for one acknowledgement fewer than W.</summary>
internal sealed class CountsOneTooFew : Mutation
{
    public override Message? In(IActorContext context, Message message) => message switch
    {
        GatewayPutRequest put => put with { Options = Fewer(put.Options) },
        GatewayDeleteRequest delete => delete with { Options = Fewer(delete.Options) },
        _ => message,
    };

    private static RequestOptions Fewer(RequestOptions options) => options with { W = Math.Max(1, (options.W ?? 2) - 1) };
}

/// <summary>Answers a read with the first response.</summary>
internal sealed class ReadsOneReplica : Mutation
{
    public override Message? In(IActorContext context, Message message) =>
        message is GatewayGetRequest get ? get with { Options = get.Options with { R = 1 } } : message;
}

/// <summary>Takes every digest or version for that of the object that it has received.</summary>
internal sealed class BelievesEveryDigest : Mutation
{
    private ReadOnlyMemory<byte> _received;

    public override Message? In(IActorContext context, Message message)
    {
        if (message is ReplicaReadResponse { Digest: not null } digest)
            return digest with { Digest = StableHash.Of(_received.Span), IsFromIndex = false };
        _received = (message as ReplicaReadResponse)?.Object ?? _received;
        return message;
    }
}

/// <summary>Sends each owner one write of a batch, and takes its acknowledgement for the other writes too.</summary>
internal sealed class SharesAcknowledgements : Mutation
{
    private readonly Dictionary<NodeId, StoreKey> _sent = [];

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not ReplicaMergeRequest merge || _sent.TryAdd(to.Node, merge.Key) || _sent[to.Node].Equals(merge.Key))
            return message;
        context.Send(context.Self, new ReplicaMergeResponse(merge.Ticket, ReplicaOutcome.Done));
        return null;
    }
}

/// <summary>Drops the context before it reaches the coordinator.</summary>
internal sealed class ForgetsContext : Mutation
{
    public override Message? In(IActorContext context, Message message) =>
        message is GatewayPutRequest put ? put with { Put = put.Put with { Context = null } } : message;
}

/// <summary>Drops the context of some writes after the fault-free start.</summary>
internal sealed class ForgetsContextLater : Mutation
{
    public override Message? In(IActorContext context, Message message) =>
        message is GatewayPutRequest put && context.Now > TimeSpan.FromSeconds(1)
            ? put with { Put = put.Put with { Context = null } }
            : message;
}

/// <summary>Seals contexts with a different secret for one second.</summary>
internal sealed class SealsWithAnotherSecret : Mutation
{
    private static ContextSeal Own => new("another"u8);

    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is GetResponse { Result.ValueOrDefault.Context: not null } done && context.Now.TotalSeconds is > 1 and < 2
            ? done with { Result = done.Result.Value with { Context = Own.Seal(StoreKey.Of("sim", "x"u8), VersionVector.Empty) } }
            : message;
}

/// <summary>After the fault-free start, returns an earlier value beside the current one.</summary>
internal sealed class ShowsOldValues(Dictionary<StoreKey, Queue<Sibling>> shown) : Mutation
{
    private const int Remembered = 4;
    private StoreKey? _key;

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        _key = (message as ReplicaReadRequest)?.Key ?? _key;
        if (message is not GetResponse { Result.ValueOrDefault: { Siblings: [{ ExpiresAt: null } only] } read } done
            || context.Now.TotalSeconds < 1)
            return message;
        if (!shown.TryGetValue(_key!, out Queue<Sibling>? before))
            shown.Add(_key!, before = new Queue<Sibling>());
        if (!before.Any(sibling => sibling.Tag == only.Tag))
            before.Enqueue(only);
        return before.Count > Remembered ? done with { Result = read with { Siblings = [before.Dequeue(), only] } } : message;
    }
}

/// <summary>A read that repairs no replica.</summary>
internal sealed class SkipsRepair : Mutation
{
    public override Message? In(IActorContext context, Message message) => message;

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not ReplicaMergeRequest merge)
            return message;
        context.Send(context.Self, new ReplicaMergeResponse(merge.Ticket, ReplicaOutcome.Done));
        return null;
    }
}

/// <summary>Reports that a write was not sent although it was.</summary>
internal sealed class DeniesWhatItSent : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is PutResponse { Result.Error: { Outcome: KvOutcome.Indeterminate } error } done
            ? done with { Result = error with { Outcome = KvOutcome.NotAttempted } }
            : message;
}

/// <summary>Returns a context that covers siblings which the writer never read.</summary>
internal sealed class ContextOverSiblings : Mutation
{
    private static ContextSeal Seal => new("simulation"u8);
    private StoreKey? _key;
    private VersionVector _seen = VersionVector.Empty;

    public override Message? In(IActorContext context, Message message)
    {
        if (message is ReplicaPutResponse done)
            _seen = done.Context;
        return message;
    }

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is ReplicaPutRequest put)
            _key = put.Key;
        return message is PutResponse { Result.ValueOrDefault: { Context: null } receipt } done
            ? done with { Result = receipt with { Context = Seal.Seal(_key!, _seen) } }
            : message;
    }
}

/// <summary>Returns one sibling fewer than its context covers.</summary>
internal sealed class HidesSibling : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is GetResponse { Result.ValueOrDefault.Siblings.Count: > 1 } done
            ? done with { Result = done.Result.Value with { Siblings = [.. done.Result.Value.Siblings.Skip(1)] } }
            : message;
}

/// <summary>Leaves some reads unanswered.</summary>
internal sealed class ForgetsToAnswer : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is GetResponse { Result.Error: not null } ? null : message;
}

/// <summary>Waits for no replica but its own.</summary>
internal sealed class WaitsForItselfAlone : Mutation
{
    public override Message? In(IActorContext context, Message message) => message switch
    {
        GatewayPutRequest put => put with { Options = put.Options with { W = 1 } },
        GatewayDeleteRequest delete => delete with { Options = delete.Options with { W = 1 } },
        _ => message,
    };
}

/// <summary>Answers one read of three with the first response.</summary>
internal sealed class ReadsOneReplicaAtTimes : Mutation
{
    private int _reads;

    public override Message? In(IActorContext context, Message message) =>
        message is GatewayGetRequest get && ++_reads % 3 == 0 ? get with { Options = get.Options with { R = 1 } } : message;
}

/// <summary>Returns a context that covers what the write replaced, but not the write itself.</summary>
internal sealed class ContextWithoutOwnWrite : Mutation
{
    private static ContextSeal Seal => new("simulation"u8);
    private ReplicaPutRequest? _put;

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        _put = message as ReplicaPutRequest ?? _put;
        return message is PutResponse { Result.ValueOrDefault: { Context: not null } receipt } done
            ? done with { Result = receipt with { Context = Seal.Seal(_put!.Key, _put.Context) } }
            : message;
    }
}

/// <summary>Evaluates expiry with a clock that is seconds behind.</summary>
internal sealed class ReadsLateClock : Mutation
{
    public override DateTimeOffset WallNow(IActorContext context) => context.WallNow.AddSeconds(-3);
}

/// <summary>Evaluates expiry with a clock that is seconds ahead.</summary>
internal sealed class ReadsEarlyClock : Mutation
{
    public override DateTimeOffset WallNow(IActorContext context) => context.WallNow.AddSeconds(3);
}
