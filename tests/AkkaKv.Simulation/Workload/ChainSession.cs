using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>The only write of its key.</summary>
internal sealed record ChainLink(StoreKey Key, long Invoked)
{
    public long? AcknowledgedAt { get; set; }
}

/// <summary>A client that writes new keys one after the other, through any nodes. Only the client knows that they have an order.</summary>
internal sealed class ChainSession(SimWorld world)
{
    public const string Bucket = "chain";

    private const long PatienceTicks = TimeSpan.TicksPerSecond;

    private readonly RandomSource _random = world.Streams.Of("chain");

    public List<ChainLink> Links { get; } = [];

    public void Write(int links, Action done)
    {
        var key = EntryKey.FromText(Bucket, $"link-{Links.Count}");
        var link = new ChainLink(StoreKey.Of(Bucket, key.Name.Span), world.Now);
        Links.Add(link);
        Put(key, new PutRequest(key.Name), isAcknowledged =>
        {
            link.AcknowledgedAt = isAcknowledged ? world.Now : null;
            if (links > 1 && isAcknowledged)
                world.After(1, () => Write(links - 1, done));
            else
                done();
        });
    }

    /// <summary>A write by a sloppy majority, or to a strong key.</summary>
    public void Put(EntryKey key, PutRequest put, Action<bool> done)
    {
        SimNode node = _random.Of<SimNode>([.. world.Members.Where(static one => one.IsUp).DefaultIfEmpty(world.Nodes[0])]);
        var options = new RequestOptions(W: world.Shape.Majority, Timeout: new(PatienceTicks));
        var step = new StrongStep(StepKind.Put, key.Name) { Value = put.Value, ContentType = put.ContentType };
        world.Calls.Ask(
            node,
            StoreKey.Of(key.Bucket, key.Name.Span),
            to => StrongNames.IsStrong(key.Bucket)
                ? new GatewayStrongRequest(new StrongRequest(key.Bucket, [step]) { Timeout = options.Timeout }, to)
                : new GatewayPutRequest(key, put, options, to),
            2 * PatienceTicks,
            reply => done(reply is PutResponse { Result.IsSuccess: true } or RegisterResponse { Result.IsSuccess: true }));
    }
}
