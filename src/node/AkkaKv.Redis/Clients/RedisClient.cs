using System.Buffers;
using System.Collections.Immutable;
using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Execution;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Redis.Clients;

/// <summary>The state of one connection. Only its own commands change it.</summary>
internal sealed class RedisClient(long id, RedisNode node, ConnectionContext connection, string protocol = "redis") : IDisposable
{
    /// <summary>The bucket of each database. The second half is strong.</summary>
    public static IReadOnlyList<string> Buckets { get; } = RedisDatabases.Buckets;

    public long Id => id;

    public RedisNode Node => node;

    public string Address { get; } = $"{connection.RemoteEndPoint}";

    public string LocalAddress { get; } = $"{connection.LocalEndPoint}";

    /// <summary>0 without a socket.</summary>
    public int LocalPort { get; } = (connection.LocalEndPoint as IPEndPoint)?.Port ?? 0;

    public long ConnectedAt { get; } = node.Clock.GetTimestamp();

    public long UsedAt { get; set; } = node.Clock.GetTimestamp();

    /// <summary>Only for waits: it also fires for a client that has sent its last command and still reads.</summary>
    public CancellationToken Closed { get; } = connection.ConnectionClosed;

    public ClientOutput Output { get; } = new(connection, node.Gate, node.Clock, node.Log);

    public ClientLogin Login { get; } = new(node.Access, new RequestSource(protocol, (connection.RemoteEndPoint as IPEndPoint)?.Address));

    public Transaction Transaction { get; } = new(node);

    /// <summary>The transaction in which its present command runs; null for none.</summary>
    public KeyTransaction? Running { get; set; }

    /// <summary>The attempt that it makes next for a client of another node; null for a connection, and once it has begun.</summary>
    public AttemptOptions? Forwarded { get; set; }

    /// <summary>When one of its transactions last failed for lack of a leader or a majority; null for never.</summary>
    public long? GaveUpAt { get; set; }

    public HashSet<Topic> Channels { get; } = [];

    /// <summary>The number of <see cref="Channels"/> of each kind. Other connections read it, and must not enumerate that set.</summary>
    public int[] TopicCounts { get; } = [0, 0, 0];

    /// <summary>The messages that must follow the reply of an EXEC that has subscribed; null at other times.</summary>
    public ArrayBufferWriter<byte>? HeldMessages { get; set; }

    /// <summary>Null unless it keeps a cache.</summary>
    public ClientTracking? Tracking { get; set; }

    public bool SpeaksRedis { get; } = protocol == "redis";

    /// <summary>It has connected to the port on which the node calls itself a Sentinel.</summary>
    public bool IsSentinel { get; } = connection.LocalEndPoint is IPEndPoint local && local.Port == node.Sentinel?.SentinelPort;

    public string Mode => IsSentinel ? "sentinel" : node.IsCluster ? "cluster" : "standalone";

    /// <summary>It waits for messages, so it is in use even while it is silent.</summary>
    public bool IsListening => Channels.Count > 0 || Tracking is not null || node.Monitors.Value!.Contains(this);

    /// <summary>It has sent CLIENT NO-EVICT ON, so it is not closed for a new connection.</summary>
    public bool IsKept { get; set; }

    public RespVersion Resp { get; set; }

    public int Database { get; set; }

    public string Bucket => Buckets[Database];

    public RequestOptions Options { get; set; } = RequestOptions.Default;

    public string Name { get; set; } = "";

    public string LibraryName { get; set; } = "";

    public string LibraryVersion { get; set; } = "";

    /// <summary>The number of coming replies that the client does not want.</summary>
    public long RepliesToSkip { get; set; }

    /// <summary>The counted bytes of the running batch of requests. A blocked command keeps them.</summary>
    public long BatchBytes { get; set; }

    /// <summary>Its running command may wait without a limit.</summary>
    public bool IsBlocked { get; set; }

    /// <summary>That command has its place among the blocked clients of its keys.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>That of its latest wait; null before the first.</summary>
    public Unblocking? Unblocking { get; set; }

    /// <summary>The connection ends after the present reply.</summary>
    public bool IsQuitting { get; set; }

    /// <summary>RESP2 cannot tell messages from replies, so a subscriber has only a few commands.</summary>
    public bool IsOnlySubscriber => Channels.Count > 0 && !Resp.IsThree;

    /// <exception cref="RedisException">There is no such database.</exception>
    public static int DatabaseOf(long number) =>
        number >= 0 && number < Buckets.Count ? (int)number : throw new RedisException("ERR DB index is out of range");

    /// <returns>Null for a bucket that is no database.</returns>
    public static int? DatabaseOf(string bucket) =>
        Buckets.TakeWhile(other => other != bucket).Count() is var database && database < Buckets.Count ? database : null;

    /// <summary>The subscriptions that a confirmation reports: sharded channels count apart from all others.</summary>
    public int CountOf(TopicKind kind) =>
        kind == TopicKind.Shard ? TopicCounts[(int)kind] : Channels.Count - TopicCounts[(int)TopicKind.Shard];

    public EntryKey KeyOf(byte[] name) => new(Bucket, name);

    /// <param name="request">A request of a <see cref="KeyCommand"/> with one key.</param>
    public KeyOperation OperationOf(Request request, string? bucket = null)
    {
        KeyCommand command = KeyCommand.ByName[request.Name];
        byte[] name = command.Run is null ? command.KeysOf(request).First() : request[command.Keys.First];
        return new(new EntryKey(bucket ?? Bucket, name), Options, Resp, request);
    }

    /// <summary>Audits a refusal. If the credentials have ended, so does the connection: clients log in only when they connect.</summary>
    /// <returns>The reason for the client.</returns>
    public string RefuseWithoutLogin(string action)
    {
        IsQuitting |= !Login.IsMissing;
        Login.AuditRefusal(action, Login.Fault);
        return Login.Fault;
    }

    /// <summary>Audits a refusal, without the key: that may be a secret such as the id of a session.</summary>
    /// <returns>The reason for the client.</returns>
    public string RefuseWithout(Grant missing, string action)
    {
        string reason = $"It needs a grant such as {missing}.";
        Login.AuditRefusal(action, reason);
        return reason;
    }

    /// <summary>Ends the transaction and the subscriptions, and returns to the settings of a new connection.</summary>
    public void Reset()
    {
        Transaction.Dispose();
        foreach (Topic topic in Channels.ToArray())
            node.Subscriptions.Remove(this, topic);
        StopTracking();
        ImmutableInterlocked.Update(ref node.Monitors.Value!, static (all, own) => all.Remove(own), this);
        Login.Reset();
        (Resp, Database, Options, Name, RepliesToSkip, IsKept) = (default, 0, RequestOptions.Default, "", 0, false);
    }

    public void StopTracking()
    {
        if (Tracking is { } tracking)
            node.Tracker.Remove(tracking);
        Tracking = null;
    }

    public void Dispose() => Reset();
}
