using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>An owner that has more keys than the limit claims to have listed all.</summary>
internal sealed class HidesTheEndOfItsListing : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is ReplicaScanResponse { Part: { } part } done ? done with { Part = part with { HasMore = false } } : message;
}

/// <summary>An owner confirms the keys of another owner without comparing them.</summary>
internal sealed class ConfirmsEveryListing : Mutation
{
    private readonly HashSet<Address> _asking = [];

    public override Message? In(IActorContext context, Message message)
    {
        if (message is ReplicaScanRequest { Query.Known: not null } scan)
            _asking.Add(scan.ReplyTo);
        return message;
    }

    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is ReplicaScanResponse { Part: not null } done && _asking.Remove(to) ? done with { Part = new([], HasMore: false) { IsKnown = true } } : message;
}

/// <summary>After a start, every key in the index counts as one with a value.</summary>
internal sealed class TakesUnexaminedKeysForLive : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) => message switch
    {
        // Without the state of writes, all keys are as after a start.
        StoreWriteRequest write => write with { Life = write.Life with { State = default } },
        StoreKeyDescribed described => described with { State = new IndexState(Presence.Plain, described.State.Version) },
        _ => message,
    };
}

/// <summary>The index keeps no expiry.</summary>
internal sealed class ListsExpiredKeys : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) => message is StoreWriteRequest write
        ? write with { Life = write.Life with { State = write.Life.State with { ExpiresAtMillis = 0 } } }
        : message;
}
