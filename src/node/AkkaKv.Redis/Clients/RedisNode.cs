using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Scripting;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Redis.Clients;

/// <summary>What all Redis clients of one node share.</summary>
internal sealed class RedisNode
{
    public const string DefaultVersion = "7.0.0";

    private const int WholeListingsMax = 2;

    private static readonly TimeSpan LoginReviewPeriod = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan FoundingPatience = TimeSpan.FromSeconds(4);

    public RedisNode(
        IAkkaKvNode api, IFacadeHost peers, RequestGate gate, TimeProvider clock, DnsEndPoint? clusterEndpoint,
        ScriptOptions? scripts = null)
    {
        (Api, Members, Gate, Clock, StartedAt) = (api, peers, gate, clock, clock.GetTimestamp());
        Store = new KeyStore(api, gate.Responses, clock);
        Commands = peers.Commands;
        Router = new OperationRunner(Store, Commands, gate);
        SlowLog = new SlowLog(clock);
        Peers = new PeerNodes(peers, Subscriptions, gate, clusterEndpoint, clock);
        Events = new KeyspaceEvents(Peers, gate);
        Notifier = new KeyspaceNotifier(api, Subscriptions, Events);
        IsCluster = clusterEndpoint is not null;
        Channels = new ClusterChannels(Peers, Subscriptions, IsCluster);
        Scripts = new NodeScripts(Peers, scripts ?? new(), clock);
        (Expiries, Counts) = (new ExpiryNotifier(this), new CommandCounts(clock));
        (LiveNodes, Tracker) = (new LiveNodes(this), new KeyTracker(this));
        (Role, Announcer) = (new MasterRole(this), new MasterAnnouncer(this));
        Keyspace = new KeyspaceCounts(api as IBucketCounter, clock);
        WholeListings = new ListingTurns(api, WholeListingsMax);
        Access = api.Access is { RequiresLogin: true } access ? access : null;
    }

    public IAkkaKvNode Api { get; }

    /// <summary>Null when clients need no login.</summary>
    public IAccessControl? Access { get; }

    public IFacadeHost Members { get; }

    public RequestGate Gate { get; }

    public TimeProvider Clock { get; }

    public ILogger Log { get; init; } = NullLogger.Instance;

    public PeerNodes Peers { get; }

    /// <summary>The node appears as a part of a Redis Cluster, not as a single Redis.</summary>
    public bool IsCluster { get; }

    /// <summary>Null when the node has no address for Redis clients.</summary>
    public SentinelOptions? Sentinel { get; init; }

    /// <summary>Clients choose their commands by this number.</summary>
    public string Version { get; init; } = DefaultVersion;

    public LiveNodes LiveNodes { get; }

    public MasterRole Role { get; }

    public MasterAnnouncer Announcer { get; }

    public KeyTracker Tracker { get; }

    /// <summary>The clients that have sent MONITOR.</summary>
    public StrongBox<ImmutableHashSet<RedisClient>> Monitors { get; } = new([]);

    public long StartedAt { get; }

    public KeyStore Store { get; }

    public ICommandStore Commands { get; }

    public EffectOrder Effects { get; } = new();

    public OperationRunner Router { get; }

    public SlowLog SlowLog { get; }

    public Subscriptions Subscriptions { get; } = new();

    public ClusterChannels Channels { get; }

    public NodeScripts Scripts { get; }

    public CommandCounts Counts { get; }

    public ExpiryNotifier Expiries { get; }

    public KeyspaceCounts Keyspace { get; }

    public KeyspaceEvents Events { get; }

    public KeyspaceNotifier Notifier { get; }

    /// <summary>The reply of a KEYS may take a quarter of the budget of responses. Many would fill it before any has ended.</summary>
    public ListingTurns WholeListings { get; }

    /// <summary>Cancelled when the node stops.</summary>
    public CancellationToken Stopping { get; init; }

    public ConcurrentDictionary<long, RedisClient> Clients { get; } = new();

    /// <summary>The bytes of the watched keys and the queued commands of all clients.</summary>
    public StrongBox<long> QueuedBytes { get; } = new();

    public LargeTurns LargeTransactions { get; } = new();

    /// <summary>The bytes of all blocked commands.</summary>
    public StrongBox<long> LastingBytes { get; } = new();

    public ItemCounts ItemCounts { get; } = new();

    /// <summary>A larger command is refused without being kept in memory.</summary>
    public long RequestBytesMax => Api.Limits.ValueBytesMax + (7L << 20);

    /// <summary>Bounds the replies of the commands of one EXEC.</summary>
    public long ReplyBytesMax => Math.Max(RequestBytesMax, (4L * Api.Limits.ValueBytesMax) + (4 << 20));

    /// <summary>Checks the logins until the node stops, because subscribers, blocked and idle clients send no command to check.</summary>
    public void StartReviewingLogins()
    {
        if (Access is not null)
            Stopping.Register(Clock.CreateTimer(_ => ReviewLogins(), null, LoginReviewPeriod, LoginReviewPeriod).Dispose);
    }

    /// <summary>The founders of a new cluster usually meet just after its start. Before that, it refuses commands.</summary>
    public async Task AwaitFoundingAsync()
    {
        while (Clock.GetElapsedTime(StartedAt) < FoundingPatience && !Members.IsFounded)
            await Task.Delay(FoundingPatience / 100, Clock, Stopping);
    }

    /// <summary>Calls the store for a command that the <see cref="Router"/> does not run, in a place of the node's gate.</summary>
    /// <exception cref="RedisException">The node is busy.</exception>
    public async ValueTask<T> AdmitAsync<T>(Func<ValueTask<T>> call)
    {
        using GatePlace place = Admit();
        return await call();
    }

    /// <summary>Takes such a place for a caller that calls the store itself.</summary>
    /// <exception cref="RedisException">The node is busy.</exception>
    public GatePlace Admit() => Gate.TryEnter() ? new(Gate) : throw RedisException.Of(Gate.TooManyRequests());

    private void ReviewLogins()
    {
        foreach ((_, RedisClient client) in Clients)
        {
            if (!client.Output.IsClosed && !client.Login.Review(isSubscriber: client.IsListening))
                client.Output.Abort();
        }
    }
}
