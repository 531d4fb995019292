using Akka.Actor;
using Akka.Cluster.Tools.Client;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.Configuration;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Options;
using AkkaKv.ClusterClient.Sending;
using AkkaKv.ClusterClient.Serialization;

namespace AkkaKv.ClusterClient;

/// <summary>
/// A cluster through Akka's cluster client, for a program with an actor system outside of that cluster. Make one and
/// share it: it is safe for concurrent use.
/// </summary>
/// <remarks>
/// No call throws for a refused request or an unreachable cluster: the response carries the error. A read, and a request
/// for ids, is sent again when no response arrives; a write is sent once, and a write without a response is reported as
/// indeterminate. What a node refuses before it does anything is sent again, after a pause.
/// </remarks>
public sealed partial class AkkaKvClusterClient : IAkkaKvClient, IIdService, IDisposable
{
    private readonly ReceptionistLink _link;
    private readonly GatewayExchange _exchange;

    /// <summary>Starts a client in an actor system.</summary>
    /// <param name="system">Has a remote transport, and <see cref="Config"/> as a fallback of its settings.</param>
    /// <param name="options">Contacts and limits.</param>
    /// <param name="time">The clock for deadlines and pauses: <see cref="TimeProvider.System"/> outside tests.</param>
    /// <exception cref="ArgumentException">An option is out of its range; the message says which.</exception>
    /// <exception cref="InvalidOperationException">The actor system lacks a setting; the message says which.</exception>
    public AkkaKvClusterClient(ActorSystem system, AkkaKvClusterClientOptions options, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(time);
        options.Check();
        SystemRequirements.Check(system);
        _link = new ReceptionistLink(system, options, time);
        _exchange = new GatewayExchange(_link, options, time);
        Buckets = new BucketCalls(_exchange);
    }

    /// <summary>The fallback that the actor system's settings need: serializers of these messages and of Akka's client.</summary>
    public static Config Config { get; } = KvMessageConfig.Config
        .WithFallback(ClusterClientReceptionist.DefaultConfig())
        .WithFallback(DistributedPubSub.DefaultConfig());

    /// <summary>The limits that every cluster has by default. A larger value is sent too, and the node decides on it.</summary>
    public KvLimits Limits { get; } = new();

    /// <summary>Starts a client with the system's clock and the defaults.</summary>
    /// <param name="system">Has a remote transport, and <see cref="Config"/> as a fallback of its settings.</param>
    /// <param name="contacts">Actor systems of the cluster, each <c>akka.tcp://system@host:port</c>.</param>
    public static AkkaKvClusterClient Connect(ActorSystem system, params IReadOnlyList<string> contacts) =>
        new(system, new AkkaKvClusterClientOptions { Contacts = contacts }, TimeProvider.System);

    /// <summary>Reads a key.</summary>
    public ValueTask<KvGetResponse> GetAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        SendAsync(new KvGet(key) { Options = options ?? RequestOptions.Default }, cancellationToken);

    /// <summary>Writes a value that replaces the values that <see cref="PutRequest.Context"/> covers.</summary>
    public ValueTask<KvWriteResponse> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        SendAsync(new KvPut(key, put) { Options = options ?? RequestOptions.Default }, cancellationToken);

    /// <summary>Deletes the values that the context covers; without a context, those that the coordinating replica holds.</summary>
    public ValueTask<KvWriteResponse> DeleteAsync(
        EntryKey key, CausalContext? context = null, RequestOptions? options = null, CancellationToken cancellationToken = default) =>
        SendAsync(new KvDelete(key, context) { Options = options ?? RequestOptions.Default }, cancellationToken);

    /// <summary>Makes ids. Ids that are lost on the way are not made again, and no id is made twice.</summary>
    /// <param name="scheme">The kind of ids.</param>
    /// <param name="count">1 to <see cref="IIdService.CountMax"/>.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    public ValueTask<KvIdsResponse> NextIdsAsync(IdScheme scheme, int count = 1, CancellationToken cancellationToken = default) =>
        SendAsync(new KvNextIds(scheme, count), cancellationToken);

    /// <inheritdoc/>
    public async ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(
        Guid holder, long nowMillis, CancellationToken cancellationToken = default)
    {
        KvWorkerResponse response = await AskAboutWorkerAsync(new KvLeaseWorker(holder, nowMillis), cancellationToken);
        return response.Error is { } error ? error : response.Lease!;
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(
        Guid holder, long lastMillis, CancellationToken cancellationToken = default)
    {
        KvWorkerResponse response = await AskAboutWorkerAsync(new KvReleaseWorker(holder, lastMillis), cancellationToken);
        return response.Error is { } error ? error : new ClientRelease(response.Released);
    }

    /// <summary>Sends a read.</summary>
    public ValueTask<KvGetResponse> SendAsync(KvGet get, CancellationToken cancellationToken = default) =>
        ReadAsync(get, queues: false, cancellationToken);

    /// <summary>Sends a write, with a time to live if it has one.</summary>
    public ValueTask<KvWriteResponse> SendAsync(KvPut put, CancellationToken cancellationToken = default) =>
        WriteAsync(put, queues: false, cancellationToken);

    /// <summary>Sends a delete.</summary>
    public ValueTask<KvWriteResponse> SendAsync(KvDelete delete, CancellationToken cancellationToken = default) =>
        WriteAsync(delete, queues: false, cancellationToken);

    /// <summary>Sends a request for ids.</summary>
    public async ValueTask<KvIdsResponse> SendAsync(KvNextIds ids, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(ids);
        KvIdsResponse made = await _exchange.SendAsync(
            ids, CallShape.Repeatable(null), response => response.Error, KvIdsResponse.Failed, cancellationToken);
        return made with { CorrelationId = ids.CorrelationId };
    }

    /// <summary>Leaves the cluster's receptionist. Calls under way end by their deadlines.</summary>
    public void Dispose() => _link.Dispose();

    private async ValueTask<KvWorkerResponse> AskAboutWorkerAsync(IKvMessage request, CancellationToken cancellationToken) =>
        await _exchange.SendAsync(
            request, CallShape.Repeatable(null), response => response.Error, KvWorkerResponse.Failed, cancellationToken);

    private async ValueTask<KvGetResponse> ReadAsync(KvGet get, bool queues, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(get);
        ArgumentNullException.ThrowIfNull(get.Key);
        CallShape shape = CallShape.Repeatable(get.Options.Timeout) with { Queues = queues };
        KvError? invalidPart = get.Options.Part is { } part ? PartErrors.RefusalOf(part) : null;
        if (!get.Key.CanExist && invalidPart is null)
            return new([], null, null) { Part = EntrySnapshot.Miss(get.Options).Part, Key = get.Key, CorrelationId = get.CorrelationId };
        KvGetResponse read = (RequestCheck.Of(get.Key, null, Limits) ?? invalidPart) is { } error
            ? KvGetResponse.Failed(error)
            : await _exchange.SendAsync(get, shape, response => response.Error, KvGetResponse.Failed, cancellationToken);
        return read with { Key = get.Key, CorrelationId = get.CorrelationId };
    }

    private async ValueTask<KvWriteResponse> WriteAsync(IKvWriteRequest write, bool queues, CancellationToken cancellationToken)
    {
        (RequestOptions options, CausalContext? context) = write switch
        {
            KvPut put => (put.Options, put.Put.Context),
            KvDelete delete => (delete.Options, delete.Context),
            _ => throw new ArgumentNullException(nameof(write)),
        };
        CallShape shape = CallShape.Write(options.Timeout) with { Queues = queues };
        KvWriteResponse written = RequestCheck.Of(write.Key, context, Limits) is { } error
            ? KvWriteResponse.Failed(error)
            : await _exchange.SendAsync(write, shape, response => response.Error, KvWriteResponse.Failed, cancellationToken);
        return written with { Key = write.Key, CorrelationId = write.CorrelationId };
    }
}
