using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>Lets a gateway try a few requests of each kind. Answered by <see cref="GatewayTrialResponse"/>.</summary>
/// <param name="WithCommands">Also tries commands. They elect leaders, whose terms the owners store.</param>
internal sealed record GatewayTrialRequest(bool WithCommands, Address ReplyTo) : Message;

/// <param name="Failure">The error of the first request that did not end in time; null when all did.</param>
internal sealed record GatewayTrialResponse(KvError? Failure) : Message;

/// <summary>Reads absent keys as a client would, one at a time, to learn whether this node serves in time. See ADR 11.</summary>
/// <remarks>
/// A refusal counts as a result in time. Otherwise a node on the small side of a split would never take the requests that it can serve.
/// </remarks>
internal sealed class TrialCoordinator(GatewayTrialRequest request, RingSnapshot ring, ReachabilitySnapshot reachability, Address gateway)
    : Actor
{
    private const string Bucket = "akkakv-trial";
    private const string StrongBucket = StrongNames.Prefix + Bucket;
    private const int KeysOfEachKind = 4;

    // Enough to find keys of this node among a hundred members.
    private const int NamesMax = 256;

    private readonly Queue<Message> _left = new();

    private static IEnumerable<byte[]> Names => Enumerable.Range(0, NamesMax).Select(static number => new[] { (byte)number });

    public override void Start(IActorContext context)
    {
        int majority = (ring.OwnersPerPartition / 2) + 1;
        var options = new RequestOptions(R: majority, W: majority);
        foreach (byte[] name in Names.Take(KeysOfEachKind))
            _left.Enqueue(new GatewayGetRequest(new EntryKey(Bucket, name), options with { WithoutValues = true }, context.Self));
        foreach (byte[] name in VotedNamesOf(context.Self.Node, StrongBucket))
            _left.Enqueue(new GatewayStrongRequest(new StrongRequest(StrongBucket, [new StrongStep(StepKind.Get, name)]), context.Self));
        foreach (byte[] name in request.WithCommands ? VotedNamesOf(context.Self.Node, Bucket) : [])
            _left.Enqueue(new GatewayOperationRequest(new EntryKey(Bucket, name), CommandOperation.BarrierOf(name), options, context.Self));
        Continue(context, error: null);
    }

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case GetResponse read: Continue(context, read.Result.Error); break;
            case RegisterResponse read: Continue(context, read.Result.Error); break;
            case GatewayOperationResponse read: Continue(context, read.Result.Error); break;
            default: break; // Reply to a different request; ignore.
        }
    }

    // While an owner is away, another one may be unable to vote until it returns.
    private IEnumerable<byte[]> VotedNamesOf(NodeId self, string bucket) => Names
        .Where(name => ring.OwnersOf(ring.PartitionOf(StoreKey.Holding(bucket, name))) is var owners
            && owners.Contains(self) && owners.All(reachability.IsReachable))
        .Take(KeysOfEachKind);

    private void Continue(IActorContext context, KvError? error)
    {
        KvError? failure = error is { Code: KvErrorCode.QuorumNotReached or KvErrorCode.Busy } ? error : null;
        if (failure is null && _left.TryDequeue(out Message? next))
        {
            context.Send(gateway, next);
            return;
        }

        context.Send(request.ReplyTo, new GatewayTrialResponse(failure));
        context.Stop();
    }
}
