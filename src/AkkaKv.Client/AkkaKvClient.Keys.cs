using System.Net;
using System.Text.Json;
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
        string order = query.Sorted ? "sorted=true" : $"cursor={CursorText.Format(query.Cursor)}";
        return AnswerReader.Read(
            await _sender.SendAsync(KeysCallOf(query, $"?{order}&limit={query.Limit}"), cancellationToken).ConfigureAwait(false),
            received => KvReader.Keys(received, query.Bucket));
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyCount>> CountNextKeysAsync(KeyQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query?.Bucket, nameof(query));
        if (PathErrorOf(query.Bucket) is { } error)
            return error;
        CallShape shape = KeysCallOf(query, $"/count?cursor={CursorText.Format(query.Cursor)}");
        return AnswerReader.Read(await _sender.SendAsync(shape, cancellationToken).ConfigureAwait(false), received =>
        {
            using var document = JsonDocument.Parse(received.Body);
            ulong? next = KvReader.PageOf([], document.RootElement).NextCursor;
            return KeyCount.Of(document.RootElement.GetProperty("counted").GetInt64(), query.Cursor, next);
        });
    }

    private CallShape KeysCallOf(KeyQuery query, string route)
    {
        // An earlier release refuses the parameters that it does not know.
        string target = $"/keys/{Uri.EscapeDataString(query.Bucket)}{route}&prefix={RequestPath.Encode(query.Prefix.Span)}"
            + (query.From.IsEmpty ? "" : $"&from={RequestPath.Encode(query.From.Span)}")
            + (query.Before.IsEmpty ? "" : $"&before={RequestPath.Encode(query.Before.Span)}");

        // A page may wait for the indexes and then for reads. It often takes longer than a hedged read waits.
        return new CallShape(HttpMethod.Get, target, IsRead: true, [HttpStatusCode.OK], 2 * _options.AttemptTimeout) { MayHedge = false };
    }
}
