using System.Net;
using AkkaKv.Api;
using Microsoft.Extensions.Configuration;

namespace AkkaKv.Client.Options;

/// <summary>
/// The endpoints, timeouts and limits of the client. The defaults suit three nodes on one
/// machine.
/// </summary>
public sealed record AkkaKvClientOptions
{
    /// <summary>The name of the connection string and of the configuration section, unless a program gives another.</summary>
    public const string DefaultName = "AkkaKv";

    /// <summary>The nodes' HTTP addresses; any of them serves any key. Default: ports 7001, 7002 and 7003 of 127.0.0.1.</summary>
    public IReadOnlyList<Uri> Endpoints { get; init; } =
        [new("http://127.0.0.1:7001"), new("http://127.0.0.1:7002"), new("http://127.0.0.1:7003")];

    /// <summary>Credentials and certificates. Default: none.</summary>
    public ClientSecurityOptions Security { get; init; } = new();

    /// <summary>The cluster's limits. The cluster checks them; the client splits batches by the size of a value.</summary>
    public KvLimits Limits { get; init; } = new();

    /// <summary>The most attempts of one call. 6: each of three nodes twice.</summary>
    public int AttemptsMax { get; init; } = 6;

    /// <summary>The time for one call with all its attempts and pauses.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time for one attempt. Longer than the cluster's own deadline of 2 s, so that its response arrives. A call with
    /// a longer <see cref="RequestOptions.Timeout"/> waits for that time plus one second.
    /// </summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The time to open a connection before the next node is tried.</summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The time for which the last observation of a node is valid. The client skips a node that failed for at least this time, and until
    /// the node responds to a check. A node that has responded within this time gets writes without a check.
    /// </summary>
    public TimeSpan EndpointRest { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// If a node does not respond within this time, a read is also sent to another one. Much longer than a healthy node needs,
    /// and much shorter than <see cref="AttemptTimeout"/>.
    /// </summary>
    public TimeSpan HedgeAfter { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>The first pause between attempts. Each further one is up to twice as long, with jitter.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest pause between attempts.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Repeats a write with an unknown outcome. Off by default: if the first write did take effect, a repeated put
    /// adds a sibling with the same bytes. <see cref="AkkaKvClient.ReplaceAsync"/> avoids that by reading
    /// the context again before it repeats. A repeated <see cref="Api.WriteOrder.Replace"/> also replaces a write between the two.
    /// </summary>
    public bool RetryIndeterminate { get; init; }

    /// <summary>
    /// The most requests in flight to one node, watches not counted. With HTTP/1.1 each has a connection. Further ones wait.
    /// </summary>
    public int ConnectionsPerEndpointMax { get; init; } = 64;

    /// <summary>A connection is replaced after this time, so that the client follows a change of a DNS name.</summary>
    public TimeSpan ConnectionLifetime { get; init; } = TimeSpan.FromMinutes(2);

    /// <summary>
    /// Keeps the calls to a node on one HTTP/2 connection, with or without TLS. The client uses HTTP/1.1 until the node has responded to a
    /// probe by HTTP/2. Off by default, because HTTP/1.1 allocates about half as much.
    /// </summary>
    public bool UseHttp2 { get; init; }

    /// <summary>
    /// Sends concurrent gets, puts and deletes of small values in batches. Each call keeps its own result, deadline and cancellation.
    /// Traced calls are always sent alone.
    /// </summary>
    public bool CombineCalls { get; init; } = true;

    /// <summary>
    /// Also uses the members that <see cref="Endpoints"/> does not list, at the URLs that the cluster reports. Off by default, so that the
    /// calls and their credentials go only to the listed hosts.
    /// </summary>
    public bool DiscoverMembers { get; init; }

    /// <summary>A client in use reads the ring again after this time.</summary>
    public TimeSpan RingRefresh { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Replaces the system's name resolution, which tests cannot change.</summary>
    internal Func<DnsEndPoint, EndPoint>? Resolve { get; init; }

    /// <summary>No attempt begins with less time, because a timeout would turn a refused write into an indeterminate one.</summary>
    internal TimeSpan LeastForAttempt => (AttemptTimeout < Deadline ? AttemptTimeout : Deadline) / 3;

    /// <summary>The largest response in bytes: a hundred siblings of 1 MiB in base64 fit.</summary>
    public long ResponseBytesMax { get; init; } = 160L << 20;

    /// <summary>Reads the URLs, separated by commas, from <c>ConnectionStrings:NAME</c>, and the rest from <c>NAME:Client</c>.</summary>
    /// <param name="configuration">The root of the program's configuration.</param>
    /// <param name="name">Only the default name may lack a connection string: it then means the local cluster.</param>
    /// <exception cref="ArgumentException">A setting is unknown or invalid; the message names it.</exception>
    public static AkkaKvClientOptions From(IConfiguration configuration, string name = DefaultName) =>
        ClientConfiguration.Read(configuration, name);

    internal void Check()
    {
        Require(Endpoints.Count > 0, "Endpoints must have at least one URL, such as http://127.0.0.1:7001; found none");
        foreach (var endpoint in Endpoints)
            Check(endpoint);
        Require(Security.Credentials is null || Security.TokenFile is null, "Security must have Credentials or a TokenFile; found both");
        Require(AttemptsMax >= 1, $"{nameof(AttemptsMax)} must be at least 1; found {AttemptsMax}");
        Require(Deadline > TimeSpan.Zero, $"{nameof(Deadline)} must be more than zero; found {Deadline}");
        Require(AttemptTimeout > TimeSpan.Zero, $"{nameof(AttemptTimeout)} must be more than zero; found {AttemptTimeout}");
        Require(ConnectTimeout > TimeSpan.Zero, $"{nameof(ConnectTimeout)} must be more than zero; found {ConnectTimeout}");
        Require(EndpointRest > TimeSpan.Zero, $"{nameof(EndpointRest)} must be more than zero; found {EndpointRest}");
        Require(HedgeAfter > TimeSpan.Zero, $"{nameof(HedgeAfter)} must be more than zero; found {HedgeAfter}");
        Require(RingRefresh > TimeSpan.Zero, $"{nameof(RingRefresh)} must be more than zero; found {RingRefresh}");
        Require(ConnectionLifetime > TimeSpan.Zero, $"{nameof(ConnectionLifetime)} must be more than zero; found {ConnectionLifetime}");
        Require(ConnectionsPerEndpointMax > 0, $"ConnectionsPerEndpointMax must be at least 1; found {ConnectionsPerEndpointMax}");
        Require(BackoffMin > TimeSpan.Zero, $"{nameof(BackoffMin)} must be more than zero; found {BackoffMin}");
        Require(BackoffMax >= BackoffMin, $"{nameof(BackoffMax)} must be at least {nameof(BackoffMin)}; found {BackoffMax}");
    }

    private void Check(Uri endpoint)
    {
        Require(!endpoint.IsAbsoluteUri || endpoint.UserInfo.Length == 0, "an endpoint must not contain a user or a password");
        Require(
            endpoint.IsAbsoluteUri && endpoint.Scheme is "http" or "https",
            $"an endpoint must be an http or https URL; found '{endpoint}'");
        if (Security.PlaintextRefusalOf(endpoint) is { } refusal)
            Require(Security is { Credentials: null, TokenFile: null }, refusal);
    }

    private static void Require(bool condition, string message)
    {
        if (!condition)
            throw new ArgumentException(message);
    }
}
