using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>A request to a strong bucket as its client knows it, over all its attempts.</summary>
internal sealed record StrongCall(StrongRequest Request, long Invoked)
{
    public long Returned { get; set; } = long.MaxValue;

    /// <summary>Null unless the outcome is known.</summary>
    public StrongResult? Result { get; set; }

    /// <summary>Every attempt was refused without an effect.</summary>
    public bool IsRefused { get; set; }

    /// <summary>The put was sent as GETSET, so its result has a reply with the value before it.</summary>
    public bool IsCommand { get; init; }

    public StrongStep Step => Request.Steps[0];

    public override string ToString() =>
        $"{Step.Kind} {Step.Owner} from {Invoked / 1e4:0.000} to {Returned / 1e4:0.000} ms with version {Result?.Steps[0].Version}";
}

/// <summary>Sends the requests of one register to any node, and records them for as long as the register's promises hold.</summary>
/// <param name="keys">The keys of the register. Each write gives them all the same value.</param>
internal sealed class StrongCalls(SimWorld world, params byte[][] keys)
{
    private const string Bucket = "strong:simulation";
    private const long PatienceTicks = 2 * TimeSpan.TicksPerSecond;

    private readonly VoterCopies _copies = VoterCopies.OfRegister(world, StoreKey.Holding(Bucket, keys[0]));

    public StoreKey Register => field ??= StoreKey.Holding(Bucket, keys[0]);

    public IReadOnlyList<byte[]> Keys => keys;

    public List<StrongCall> History { get; } = [];

    /// <summary>See <see cref="VoterCopies.AreIntact"/>.</summary>
    public bool IsIntact { get; private set; } = true;

    /// <param name="tries">More than 1 only for requests that may be repeated.</param>
    public void Send(
        StrongStep step, string? id, int tries, RandomSource random, Action<StrongResult?> done, CommandOperation? operation = null)
    {
        var request = new StrongRequest(Bucket, [.. keys.Select(key => step with { Key = key })])
        {
            Id = id,
            // All tries have this limit, so it must allow for an offer, a read, a prepare and an accept between datacenters.
            Timeout = TimeSpan.FromMilliseconds(random.Of(50, 300, 1500)) + new TimeSpan(10 * world.Shape.FarLatency),
        };
        var call = new StrongCall(request, world.Now) { IsCommand = operation is not null };
        History.Add(call);
        Attempt(wereRefused: true);

        void Attempt(bool wereRefused)
        {
            SimNode node = random.Of<SimNode>([.. random.Chance(0.2) && world.Deployed.Any() ? world.Deployed : world.Members]);
            bool isUp = node.IsUp;
            var ask = new GatewayStrongRequest(request, ReplyTo: default) { Operation = operation };
            world.Calls.Ask(node, Register, replyTo => ask with { ReplyTo = replyTo }, PatienceTicks + step.WaitTime.Ticks, reply =>
            {
                KvResult<StrongResult> result = (reply as RegisterResponse)?.Result ?? default;
                bool isRefused = wereRefused && (!isUp || result.Error is { Outcome: KvOutcome.NotAttempted });
                if (!result.IsSuccess && --tries > 0)
                    world.After(random.Micros(1_000, 500_000), () => Attempt(isRefused));
                else
                    done(Record(call, result.ValueOrDefault, isRefused));
            });
        }
    }

    private StrongResult? Record(StrongCall call, StrongResult? result, bool isRefused)
    {
        IsIntact &= _copies.AreIntact;
        (call.Returned, call.Result, call.IsRefused) = (world.Now, IsIntact ? result : null, isRefused);
        return call.Result;
    }
}
