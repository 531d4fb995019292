using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Client.Http;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client;

public sealed partial class AkkaKvClient
{
    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query?.Bucket, nameof(query));
        if ((query is { Sorted: true, Cursor: not 0 } ? RequestErrors.SortedCursor() : PathErrorOf(query.Bucket)) is { } error)
            return error;
        string order = query.Descending ? "descending=true" : query.Sorted ? "sorted=true" : $"cursor={CursorText.Format(query.Cursor)}";
        return AnswerReader.ReadJson(
            await _sender.SendAsync(KeysCallOf(query, $"?{order}&limit={query.Limit}"), cancellationToken).ConfigureAwait(false),
            root => KvReader.Keys(root, query.Bucket));
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query?.Bucket, nameof(query));
        if (PathErrorOf(query.Bucket) is { } error)
            return error;
        CallShape shape = KeysCallOf(query, $"/count?cursor={CursorText.Format(query.Cursor)}");
        return AnswerReader.ReadJson(
            await _sender.SendAsync(shape, cancellationToken).ConfigureAwait(false),
            root => KeyCount.Of(root.GetProperty("counted").GetInt64(), query.Cursor, KvReader.PageOf([], root).NextCursor));
    }

    private CallShape KeysCallOf(KeyQuery query, string route)
    {
        string target = $"/keys/{Uri.EscapeDataString(query.Bucket)}{route}&prefix={RequestPath.Encode(query.Prefix.Span)}"
            + (query.From.IsEmpty ? "" : $"&from={RequestPath.Encode(query.From.Span)}")
            + (query.Before.IsEmpty ? "" : $"&before={RequestPath.Encode(query.Before.Span)}");

        // A page may wait for the indexes and then for reads. It often takes longer than a hedged read waits.
        return new CallShape(HttpMethod.Get, target, IsRead: true, [HttpStatusCode.OK], 2 * _options.AttemptTimeout) { MayHedge = false };
    }
}
