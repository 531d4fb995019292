using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>SORT, as one transaction over its collection and the keys that its patterns name.</summary>
internal static class SortCommands
{
    private const int LookupsMax = 1_000_000;

    public static NodeCommand[] All => [Of("sort") with { Writes = true }, Of("sort_ro")];

    private static NodeCommand Of(string name) => new(name, -2, RunAsync)
    {
        Keys = (1, 1, 1),
        FindKeys = static request => new SortOptions(request).Keys,
        JoinsTransaction = true,
    };

    private static ValueTask<Reply> RunAsync(RedisClient client, Request request)
    {
        var options = new SortOptions(request);
        if (options.Gets.Append(options.By).Any(NamesKeys) && !client.Login.Allows(Permissions.Read, client.Bucket))
        {
            string reason = client.RefuseWithout(new Grant(Permissions.Read, client.Bucket), "SORT");
            throw new RedisException($"NOPERM the patterns of SORT may name any key. {reason}");
        }

        return Atomic.RunAsync(client, options.Keys.Select(client.KeyOf), () => SortAsync(client, options));
    }

    private static bool NamesKeys(byte[]? pattern) => pattern.AsSpan().Contains((byte)'*');

    private static async ValueTask<Reply> SortAsync(RedisClient client, SortOptions options)
    {
        (byte[][] elements, bool isSet) = await ElementsAsync(client, options.Keys[0]);
        if (options.By is null || NamesKeys(options.By))
        {
            byte[]?[] weights = options.By is null ? elements : await LookUpAsync(client, elements, [options.By]);
            elements = Sorted(elements, weights, options.IsAlpha);
        }
        else if (isSet)
        {
            Array.Sort(elements, BytesComparer.Instance);
        }

        if (options.IsDescending)
            Array.Reverse(elements);
        elements = [.. elements.Skip(options.Offset).Take(options.Count < 0 ? int.MaxValue : options.Count)];
        byte[]?[] values = options.Gets is [] ? elements : await LookUpAsync(client, elements, options.Gets);
        if (options.Keys is not [_, var name])
            return Reply.Array([.. values.Select(client.Resp.BulkOrNull)]);
        CollectionFill fill = client.Running!.Large.FillOf(client.KeyOf(name), CollectionType.List);
        await fill.AddAsync(values.Select(static value => new Member([], new Item(value ?? []))));
        return await fill.EndAsync();
    }

    private static async ValueTask<(byte[][] Elements, bool IsSet)> ElementsAsync(RedisClient client, byte[] name)
    {
        string type = (await client.Running!.RunAsync(client.KeyOf(name), Request.Of("type", name))).Text;
        return type switch
        {
            "list" or "set" or "zset" => (await client.Running.Large.ElementsAsync(client.KeyOf(name)), type == "set"),
            "none" => ([], false),
            _ => throw RedisException.WrongType,
        };
    }

    private static byte[][] Sorted(byte[][] elements, byte[]?[] weights, bool isAlpha)
    {
        const string NoNumber = "ERR One or more scores can't be converted into double";
        double[] scores = [.. weights.Select(weight => isAlpha || weight is null or [] ? 0 : Score.Parse(weight, NoNumber))];
        IOrderedEnumerable<(int Index, byte[] Item)> sorted = isAlpha
            ? elements.Index().OrderBy(one => weights[one.Index] ?? [], BytesComparer.Instance)
            : elements.Index().OrderBy(one => scores[one.Index]);
        return [.. sorted.ThenBy(static one => one.Item, BytesComparer.Instance).Select(static one => one.Item)];
    }

    // For each element, the value of each pattern. A key that is absent or has another type gives null.
    private static async ValueTask<byte[]?[]> LookUpAsync(RedisClient client, byte[][] elements, List<byte[]> patterns)
    {
        long bytes = (elements.Sum(static one => one.LongLength) * patterns.Count)
            + (patterns.Sum(one => one.LongLength) * elements.Length);
        if (elements.LongLength * patterns.Count > LookupsMax || bytes > client.Node.RequestBytesMax)
            throw RedisException.TooMuchWork($"SORT looks up at most {LookupsMax} names of {client.Node.RequestBytesMax} bytes in all");
        (byte[] Element, byte[] Pattern)[] pairs = [.. elements.SelectMany(_ => patterns, static (element, pattern) => (element, pattern))];
        Request?[] reads = [.. pairs.Select(static pair => ReadOf(pair.Element, pair.Pattern))];
        KeyStep[] steps = [.. reads.OfType<Request>().Select(read => new KeyStep(client.KeyOf(read[1]), read))];
        var replies = new Queue<Reply>(await client.Running!.RunAsync(steps));
        await Task.Yield();
        return [.. pairs.Zip(reads, (pair, read) =>
            read is not null ? ValueOf(replies.Dequeue()) : pair.Pattern is [(byte)'#'] ? pair.Element : null)];
    }

    private static byte[]? ValueOf(Reply bulk) => bulk.IsError || bulk.IsNull ? null : bulk.Content.ToArray();

    // The element takes the place of the first star. A field of a hash follows "->".
    private static Request? ReadOf(byte[] element, byte[] pattern)
    {
        if (pattern.IndexOf((byte)'*') is not (>= 0 and var star))
            return null;
        byte[] rest = pattern[(star + 1)..];
        int end = rest.IndexOf("->"u8) is >= 0 and var arrow && arrow + 2 < rest.Length ? arrow : rest.Length;
        byte[] key = [.. pattern[..star], .. element, .. rest[..end]];
        return end == rest.Length ? Request.Of("get", key) : Request.Of("hget", key, rest[(end + 2)..]);
    }

    private sealed class SortOptions
    {
        public SortOptions(Request request)
        {
            Keys = [request[1]];
            for (int at = 2; at < request.Count; at++)
            {
                switch (request.Keyword(at), request.Count - at - 1)
                {
                    case ("asc" or "desc", _): IsDescending = request.Keyword(at) == "desc"; break;
                    case ("alpha", _): IsAlpha = true; break;
                    case ("by", > 0): By = request[++at]; break;
                    case ("get", > 0): Gets.Add(request[++at]); break;
                    case ("store", > 0) when request.Name == "sort": Keys = [request[1], request[++at]]; break;
                    case ("limit", > 1):
                        (Offset, Count) = (int.CreateSaturating(request.Integer(++at)), int.CreateSaturating(request.Integer(++at)));
                        break;
                    default: throw RedisException.Syntax;
                }
            }
        }

        /// <summary>The source, and the destination if there is one.</summary>
        public byte[][] Keys { get; }

        public byte[]? By { get; }

        public List<byte[]> Gets { get; } = [];

        public bool IsDescending { get; }

        public bool IsAlpha { get; }

        public int Offset { get; }

        public int Count { get; } = -1;
    }
}
