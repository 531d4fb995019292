using System.Globalization;
using System.Net;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Overview;
using AkkaKv.Client.Http;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client;

/// <summary>The members of a cluster as the node at a URL sees them.</summary>
internal sealed record NodeView(Uri Url, RingInfo Ring, ClusterStatus Status);

// The calls of backups, restores, exports, imports and loads.
public sealed partial class AkkaKvClient
{
    private static readonly TimeSpan AllMembersTimeout = TimeSpan.FromSeconds(25);

    internal IReadOnlyList<Uri> ListedEndpoints => _options.Endpoints;

    /// <summary>A read in which a value that was stored without a content type has none, although HTTP names one.</summary>
    internal async ValueTask<KvResult<EntrySnapshot>> GetStoredAsync(EntryKey key, RequestOptions options, CancellationToken cancellation)
    {
        Attempt attempt = await _sender.SendAsync(ReadShape(HttpMethod.Get, key, options), cancellation).ConfigureAwait(false);
        KvResult<EntrySnapshot> read = AnswerReader.Read(attempt, KvReader.Get);
        if (read.ValueOrDefault is { Siblings: [var only] } entry && attempt.Received?.Header(KvHeaders.Untyped) is not null)
            return entry with { Siblings = [only with { ContentType = null }] };
        return read;
    }

    /// <summary>Like <see cref="HeadAsync"/>, for up to <see cref="Batch.KeysMax"/> keys.</summary>
    internal Task<IReadOnlyList<KvResult<EntrySummary>>> HeadManyAsync(
        IReadOnlyList<EntryKey> keys, RequestOptions? options, CancellationToken cancellationToken) =>
        BatchOf("get", options, keys.Select(static key => BatchEntries.Of(key, context: null)), static one => SummaryOf(KvReader.Get(one)))
            .RunAsync(index => HeadAsync(keys[index], options, cancellationToken), cancellationToken);

    /// <inheritdoc cref="IFloorAdmin.RaiseFloorsAsync"/>
    internal async Task<KvResult<FloorsReceipt>> RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken)
    {
        var shape = new CallShape(HttpMethod.Post, "/cluster/floors", IsRead: false, [HttpStatusCode.OK], AllMembersTimeout)
        {
            Body = JsonSerializer.SerializeToUtf8Bytes(order, JsonSerializerOptions.Web),
            ContentType = "application/json",
            RepeatIndeterminate = true,
        };
        return AnswerReader.Read(
            await _sender.SendAsync(shape, new Deadline(AllMembersTimeout, _time), cancellationToken).ConfigureAwait(false),
            static received => JsonSerializer.Deserialize<FloorsReceipt>(received.Body.Span, JsonSerializerOptions.Web)
                is { Unconfirmed: not null } receipt ? receipt : throw new JsonException("it has no floors"),
            isRead: false);
    }

    /// <summary>The cluster's limits, which any user may read; null if a proxy withholds them.</summary>
    internal async Task<CopyLimits?> CopyLimitsAsync(CancellationToken cancellationToken) => AnswerReader.ReadJson(
        await RoutingAsync(cancellationToken).ConfigureAwait(false),
        static root => root.GetProperty("limits").Deserialize(OverviewJson.Default.CopyLimits)!).ValueOrDefault;

    /// <summary>The time by which the cluster lets values expire; null if a proxy withholds it.</summary>
    internal async Task<DateTimeOffset?> ClusterTimeAsync(CancellationToken cancellationToken) => DateTimeOffset.TryParse(
        (await RoutingAsync(cancellationToken).ConfigureAwait(false)).Received?.Header(KvHeaders.Time),
        CultureInfo.InvariantCulture,
        out DateTimeOffset time) ? time : null;

    /// <summary>The URL and the name of a node that responds now, and its port for Redis clients if it has one.</summary>
    /// <exception cref="AkkaKvException">No node responds.</exception>
    internal async Task<Tuple<Uri, string, int?>> RedisPortAsync(CancellationToken cancellation)
    {
        Attempt attempt = await RoutingAsync(cancellation).ConfigureAwait(false);
        return AnswerReader.ReadJson(attempt, root => Tuple.Create(
            attempt.Received!.Endpoint,
            RingReader.IdentityOf(attempt)!.Name,
            root.Find("redisPort", JsonValueKind.Number)?.GetInt32())).Value;
    }

    /// <summary>The ring and the status of the same node.</summary>
    /// <param name="node">It is asked once; null for any endpoint, with retries.</param>
    /// <param name="cancellation">Ends the wait.</param>
    internal async Task<KvResult<NodeView>> ViewAsync(Uri? node, CancellationToken cancellation)
    {
        Attempt ring = await ReadAsync(node, "/cluster/ring").ConfigureAwait(false);
        if (!AnswerReader.Read(ring, static body => body.Filled(ResponseJson.Default.RingInfo)).TryGetValue(out var info, out var error))
            return error;
        Attempt status = await ReadAsync(ring.Received!.Endpoint, "/cluster/changes").ConfigureAwait(false);
        if (node is null && status.Error is { Retryable: true })
            status = await ReadAsync(url: null, "/cluster/changes").ConfigureAwait(false);
        return AnswerReader.Read(status, body => new NodeView(body.Endpoint, info, body.Filled(ResponseJson.Default.ClusterStatus)));

        Task<Attempt> ReadAsync(Uri? url, string path)
        {
            var shape = new CallShape(HttpMethod.Get, path, IsRead: true, [HttpStatusCode.OK], _options.AttemptTimeout);
            return url is null
                ? _sender.SendAsync(shape, cancellation)
                : _sender.OnceAsync(url, shape, _sender.NewDeadline(), cancellation);
        }
    }

    /// <summary>Sends a step of a backup. No step changes data, so it is retried like a read, at any endpoint.</summary>
    /// <param name="order">The step.</param>
    /// <param name="coordinator">The node that gets it first. If that node reports the failure of a member, there is no retry.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    internal async Task<KvResult<BackupReceipt>> SendBackupOrderAsync(
        BackupOrder order, Uri? coordinator, CancellationToken cancellationToken)
    {
        var shape = new CallShape(HttpMethod.Post, "/cluster/backup", IsRead: true, [HttpStatusCode.OK], AllMembersTimeout)
        {
            Body = JsonSerializer.SerializeToUtf8Bytes(order, OverviewJson.Default.BackupOrder),
            ContentType = "application/json",
            MayHedge = false,
        };
        Attempt? attempt = coordinator is null
            ? null
            : await _sender.OnceAsync(coordinator, shape, new Deadline(AllMembersTimeout, _time), cancellationToken).ConfigureAwait(false);
        if (attempt is null or { Error: { Retryable: true, Code: not KvErrorCode.NoCheckpoint } })
            attempt = await _sender.SendAsync(shape, new Deadline(AllMembersTimeout, _time), cancellationToken).ConfigureAwait(false);
        return AnswerReader.Read(
            attempt,
            static received => JsonSerializer.Deserialize(received.Body.Span, OverviewJson.Default.BackupReceipt)
                is { Checkpoints: not null } receipt ? receipt : throw new JsonException("it has no checkpoints"));
    }

    private Task<Attempt> RoutingAsync(CancellationToken cancellation) =>
        _sender.SendAsync(RingReader.ShapeOf(HttpMethod.Get, _options.AttemptTimeout), cancellation);

    private static EntrySummary SummaryOf(EntrySnapshot entry) => new(entry.Found, entry.Siblings.Count, entry.Context, entry.Quorum);
}
