using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Appends to a key with its own N, which has no primary. Faults may lose appends, but must leave no turn behind.</summary>
internal sealed class TurnWorkload(SimWorld world) : IWorldObserver
{
    public const string Exclusive = "on a healthy cluster, unordered commands take effect one after the other";
    public const string Free = "no fault leaves the turn of a key taken";

    private const long Second = TimeSpan.TicksPerSecond;
    private const int Clients = 8;
    private const int Bursts = 10;

    private static readonly EntryKey Key = EntryKey.FromText(Workload.OrderedCalls.Bucket, "turns");

    private readonly RandomSource _random = world.Streams.Of("turns");
    private string? _excuse;

    private SimNode AnyNode => _random.Of<SimNode>([.. world.Members]);

    public void Start(long durationTicks)
    {
        for (int burst = 0; burst < Bursts; burst++)
            world.After(burst * durationTicks / Bursts, () => Append(clients: 3, DrawQuorum(), static _ => { }));
    }

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (message is ReachabilityChanged)
            _excuse ??= "a member left or returned";
    }

    public void Check()
    {
        // The leases of dead nodes end.
        world.Wait(4 * Second);
        world.Observers.Add(this);
        RequestOptions? options = DrawQuorum();
        List<KvResult<OperationResult>> results = [];
        Append(clients: 1, options is null ? null : options with { R = options.N, W = options.N }, results.Add);
        world.RunUntil(() => options is null || results.Count == 1, long.MaxValue);
        Append(Clients, options, results.Add);
        world.RunUntil(() => options is null || results.Count > Clients, long.MaxValue);
        if (_excuse is null && results is [{ Error.Cause: KvErrorCause.NoTurn }, ..])
            world.Fail(Free, $"an append with {options} got no turn");
        _excuse ??= options is null ? "no level 3, or N = 1" : results.TrueForAll(static one => one.IsSuccess) ? null : "an append failed";
        if (!world.Excuses.Checks("runs of unordered commands", _excuse))
            return;
        string[] lengths = [.. results.Select(static one => Encoding.ASCII.GetString(one.Value.Reply.Span).Trim())];
        if (lengths.Distinct().Count() < lengths.Length)
            world.Fail(Exclusive, $"appends with {options} returned {string.Join(' ', lengths)}");
    }

    private RequestOptions? DrawQuorum() =>
        world.Ring is { Topology.IsFounded: true, ReplicaCount: > 1 } ring && ring.ReplicaCount - 1 is var n
            ? new(n, _random.Between(1, n), _random.Between(1, n))
            : null;

    private void Append(int clients, RequestOptions? options, Action<KvResult<OperationResult>> done)
    {
        var append = new CommandOperation([[.. "append"u8], Key.Name.ToArray(), [.. "x"u8]], IsResp3: false);
        for (int client = 0; client < clients && options is not null; client++)
        {
            var stored = StoreKey.Of(Key.Bucket, Key.Name.Span);
            world.Calls.Ask(AnyNode, stored, to => new GatewayOperationRequest(Key, append, options, to), 6 * Second, reply =>
                done((reply as GatewayOperationResponse)?.Result ?? default));
        }
    }
}
