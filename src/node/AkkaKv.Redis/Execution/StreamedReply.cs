using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>The reply of a command that lists a collection, made page by page from one version of it.</summary>
internal sealed class StreamedReply(ValueSnapshot value, Request request, RespVersion resp)
{
    private readonly SortedRange? _range = SortedSetCommands.Ranges.GetValueOrDefault(request.Name)?.WithOptions(request, first: 4);

    /// <summary>True when the command has been refused only for the size of its reply, and can be streamed.</summary>
    public static bool Replaces(Request request, Reply reply) =>
        (RedisException.IsAboutSize(reply) || RedisException.IsAboutPieces(reply)) && KindOf(request) is not null;

    /// <returns>The pieces of the reply. They throw if a page fails, which a client can only learn by a closed connection.</returns>
    /// <exception cref="RedisException">The key has another type, or an argument is invalid.</exception>
    /// <exception cref="AkkaKvException">A page has failed.</exception>
    public async ValueTask<IAsyncEnumerable<ReadOnlyMemory<byte>>> BeginAsync()
    {
        // The key may have been deleted or replaced since the refusal.
        if (value.Entry.Found && (value.Kind != KindOf(request) || StoredValue.ChosenOf(value.Entry.Siblings) != value.Sibling))
            throw RedisException.WrongType;
        int size = (int)value.Count;
        (int start, int count) = _range is not null ? await RanksOfAsync(_range, size)
            : request.Name == "lrange" ? ListCommands.RanksOf(request.Integer(2), request.Integer(3), size)
            : (0, size);
        return PiecesAsync(_range is { IsReversed: true } ? size - start - count : start, count);
    }

    private static PartKind? KindOf(Request request) => request.Name switch
    {
        "hgetall" or "hkeys" or "hvals" => PartKind.Map,
        "smembers" => PartKind.Set,
        "lrange" => PartKind.List,
        _ => SortedSetCommands.Ranges.ContainsKey(request.Name) ? PartKind.SortedSet : null,
    };

    private static byte[] ValueOf(PartItem item) => item.Value.Span is [(byte)'"', .. var text, (byte)'"'] && !text.Contains((byte)'\\')
        ? BinaryText.Decode(text.ToArray())
        : CollectionReader.Parse(item.Value, CollectionReader.ItemOf).Value;

    private static double ScoreOf(PartItem item) => Score.TryParse(item.Value.Span, out double score)
        ? score
        : (CollectionReader.Parse(item.Value, CollectionReader.ScoredItemOf) ?? throw RedisException.WrongType).Score;

    private async ValueTask<(int Start, int Count)> RanksOfAsync(SortedRange range, int size) => range.Kind is null or RangeKind.Rank
        ? range.RanksIn(request.Integer(2), request.Integer(3), size)
        : range.Limited(await CountWhileAsync(range.IsBefore(request, 2, false)), await CountWhileAsync(range.IsBefore(request, 2, true)));

    // A binary search takes few reads beside those of such a reply.
    private async ValueTask<int> CountWhileAsync(Func<Scored, bool> holds)
    {
        (int low, int high) = (0, (int)value.Count);
        while (low < high)
        {
            int middle = (low + high) / 2;
            PartItem item = (await value.ItemsAtAsync(middle, limit: 1, reverse: false))[0];
            (low, high) = holds(new Scored(BinaryText.Decode(item.Name!), ScoreOf(item))) ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    private async IAsyncEnumerable<ReadOnlyMemory<byte>> PiecesAsync(int skipped, int count)
    {
        bool hasPairs = request.Name == "hgetall" || _range is { HasScores: true };
        yield return (resp.IsThree
            ? Reply.Header(request.Name switch { "hgetall" => '%', "smembers" => '~', _ => '*' }, count)
            : Reply.Header('*', hasPairs ? 2L * count : count)).Bytes;
        for (int done = 0; done < count;)
        {
            var output = new RespWriter(PartQuery.PageBytes);
            foreach (PartItem item in await value.ItemsAtAsync(skipped + done, count - done, _range is { IsReversed: true }))
            {
                done++;
                if (Write(output, item))
                    continue;
                yield return output.Written;
                await foreach (ReadOnlyMemory<byte> piece in BulkOfAsync(await value.OpenAsync(item)))
                    yield return piece;
                output = new RespWriter(0);
            }

            yield return output.Written;
        }
    }

    /// <returns>False when the item's omitted value must follow.</returns>
    private bool Write(RespWriter output, PartItem item)
    {
        if (_range is { HasScores: true } && resp.IsThree)
            output.Header('*', 2);
        if (item.Name is { } name && request.Name != "hvals")
            output.Bulk(BinaryText.Decode(name));
        if (_range is { HasScores: true })
            output.Append(resp.Double(ScoreOf(item)).Bytes.Span);
        if (request.Name is not ("hgetall" or "hvals" or "lrange"))
            return true;
        if (!item.IsOmitted)
            output.Bulk(ValueOf(item));
        return !item.IsOmitted;
    }

    // As a command shows it: the last value of a conflict, and a collection as its JSON. That is read twice, because its length is first.
    private static async IAsyncEnumerable<ReadOnlyMemory<byte>> BulkOfAsync(ValueSnapshot nested)
    {
        if (nested.Kind == PartKind.Conflict && await nested.ItemsAtAsync(0, limit: 1, reverse: true) is [var last])
        {
            if (!last.IsOmitted)
            {
                yield return Reply.Bulk(ValueOf(last)).Bytes;
                yield break;
            }

            nested = await nested.OpenAsync(last);
        }

        yield return Reply.Header('$', await nested.ReadJsonAsync(default).Select(static piece => (long)piece.Length).SumAsync()).Bytes;
        await foreach (ReadOnlyMemory<byte> piece in nested.ReadJsonAsync(default))
            yield return piece;
        yield return "\r\n"u8.ToArray();
    }
}
