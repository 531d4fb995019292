using AkkaKv.Api.Reasons;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transfer;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>
/// Plans its requests by the new ring at once, and skips the epoch in which both rings are written to.
/// </summary>
internal sealed class SkipsWritingBoth : Mutation
{
    private IReadOnlyList<RingMember>? _settled;

    public override Message? In(IActorContext context, Message message)
    {
        if (message is not RingChanged { Ring.Topology: var topology })
            return message;
        if (topology.SecondMembers is not { } second)
        {
            _settled = topology.Members;
            return message;
        }

        // Reads use the old ring first and the new one afterwards.
        bool isFirst = _settled is null || Names(_settled) == Names(topology.Members);
        return new RingChanged(RingSnapshot.Of(topology with { Members = isFirst ? second : topology.Members, SecondMembers = null }));
    }

    private static string Names(IReadOnlyList<RingMember> members) =>
        string.Join(' ', members.Select(member => member.Node.Name).Order(StringComparer.Ordinal));
}

/// <summary>Proposes its own value although voters have accepted another one.</summary>
internal sealed class IgnoresAcceptedValues : Mutation
{
    public override Message? In(IActorContext context, Message message) => message is AgreementPromised promised
        ? promised with { AcceptedAt = Ballot.None, AcceptedValue = ReadOnlyMemory<byte>.Empty }
        : message;
}

/// <summary>Drops the last batch of every partition and reports every comparison as done.</summary>
internal sealed class DropsTheLastBatch : Mutation
{
    public override Message? In(IActorContext context, Message message) => message is TransferBatch { NextCursor: < 0 } last
        ? last with { Objects = [], Damaged = [] }
        : message;

    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not CompareStartRequest { IsPushOnly: false, Pairs.Count: > 0 } start)
            return message;
        context.Send(context.Self, new CompareResponse(start.Run, start.Pairs, 0, 0, Reason.None));
        return null;
    }
}

/// <summary>A replica that accepts requests planned under an older ring.</summary>
internal sealed class DoesNotFence : Mutation
{
    public override Message? In(IActorContext context, Message message) => message switch
    {
        ReplicaReadRequest read => read with { Epoch = 0 },
        ReplicaPutRequest put => put with { Epoch = 0 },
        ReplicaMergeRequest merge => merge with { Epoch = 0 },
        _ => message,
    };
}

/// <summary>Assumes that all members have entered an epoch when it has entered.</summary>
internal sealed class DoesNotWaitForAllToEnter : Mutation
{
    public override Message? In(IActorContext context, Message message) =>
        message is EpochEntered entered ? entered with { AllEntered = true } : message;
}

/// <summary>Treats every key to be cleared as one written by a request with a larger N.</summary>
internal sealed class LeavesWhatIsToBeCleared : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message)
    {
        if (message is not ReplicaForgetRequest { ClearStamp: not null })
            return message;
        context.Send(context.Self, new ReplicaForgetResponse(false) { Stays = true });
        return null;
    }
}

/// <summary>A driver that treats every response as "entered and done".</summary>
internal sealed class TakesEveryAnswerForDone : Mutation
{
    public override Message? In(IActorContext context, Message message) => message is TopologyPollResponse status
        ? status with { EnteredEpoch = long.MaxValue, Work = status.Work with { Epoch = status.Epoch, IsDone = true } }
        : message;
}
