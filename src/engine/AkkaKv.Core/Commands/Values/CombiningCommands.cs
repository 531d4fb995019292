using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The union, the intersection and the difference of sets and sorted sets. A member of a set has the score 1.</summary>
internal static class CombiningCommands
{
    // A count with a limit tests so many members at a time.
    private const int FilteredMin = 128;

    public static KeyCommand[] All =>
    [
        .. FormsOf("union"), .. FormsOf("inter"), .. FormsOf("diff"),
        KeyCommand.Read("sintercard", -3, Show, keys: default) with { KeyCountIndex = 1 },
        KeyCommand.Read("zintercard", -3, Show, keys: default) with { KeyCountIndex = 1 },
    ];

    public static bool Has(Request request) =>
        request.Name is [_, _, ..] && request.Name.AsSpan(1) is
            "union" or "inter" or "diff" or "unionstore" or "interstore" or "diffstore" or "intercard";

    public static bool Stores(Request request) => request.Name.EndsWith("store", StringComparison.Ordinal);

    public static CollectionType TypeOf(Request request) => request.Name[0] == 's' ? CollectionType.Set : CollectionType.SortedSet;

    /// <summary>The result. For parts of the sources that span the same names, it is that part of the result.</summary>
    public static IEnumerable<Scored> MembersOf(KeyLookup keys, Request request)
    {
        (Collection[] sets, Options? options) = SourcesOf(keys, request);
        List<Scored> members = [];
        Combine(request, sets, (name, _) => Add(name.ToArray()));
        return members;

        void Add(byte[] name) => members.Add(new Scored(name, options?.ScoreOf(name, sets) ?? 0));
    }

    /// <summary>The highest reply of a command that only counts; null for the others.</summary>
    public static int? LimitOf(Request request)
    {
        if (!request.Name.EndsWith("card", StringComparison.Ordinal))
            return null;
        int at = 2 + request.Counted(1).Length;
        if (request.Count != at && (request.Count != at + 2 || request.Keyword(at) != "limit"))
            throw RedisException.Syntax;
        long limit = request.Count == at ? 0 : request.Natural(at + 1, "ERR LIMIT can't be negative");
        return limit == 0 ? int.MaxValue : int.CreateSaturating(limit);
    }

    /// <summary>The reply of a command that lists its result.</summary>
    /// <param name="source">Has the protocol of the client, and the limit of a reply.</param>
    public static Reply ReplyOf(KeyState source, Request request, IEnumerable<Scored> members)
    {
        if (TypeOf(request) == CollectionType.Set)
            return source.Resp.Set(SortedSetCommands.Show(source, members, hasScores: false));
        int sets = request.Counted(1).Length;
        members = members.OrderBy(static one => one.Score).ThenBy(static one => one.Name, BytesComparer.Instance);
        return SortedSetCommands.Show(source, members, Options.Parse(request, first: 2 + sets, sets).HasScores);
    }

    private static KeyCommand[] FormsOf(string name) =>
    [
        KeyCommand.Read($"s{name}", -2, Show, keys: (1, -1, 1)),
        KeyCommand.Write($"s{name}store", -3, Store, keys: (1, -1, 1)),
        KeyCommand.Read($"z{name}", -3, Show, keys: default) with { KeyCountIndex = 1 },
        KeyCommand.Write($"z{name}store", -4, Store, keys: (1, 1, 1)) with { KeyCountIndex = 2 },
    ];

    private static Reply Show(KeyLookup keys, Request request)
    {
        if (LimitOf(request) is not null)
            return Combine(request, SourcesOf(keys, request).Sets, static (_, _) => { });
        if (TypeOf(request) != CollectionType.Set)
            return ReplyOf(keys(request[2]), request, MembersOf(keys, request));
        (KeyState source, var output) = (keys(request[1]), new RespWriter(capacity: 256));
        int count = Combine(request, SourcesOf(keys, request).Sets, (name, _) =>
        {
            output.Bulk(name);
            source.RequireReplySize(output.Length);
        });
        return Reply.Join([Reply.Header(source.Resp.IsThree ? '~' : '*', count), new Reply(output.Written)]);
    }

    private static Reply Store(KeyLookup keys, Request request) =>
        SortedSetCommands.Replace(keys(request[1]), TypeOf(request), MembersOf(keys, request));

    /// <returns>Options only for a result with scores.</returns>
    private static (Collection[] Sets, Options? Options) SourcesOf(KeyLookup keys, Request request)
    {
        if (LimitOf(request) is not null)
            return (SetsOf(keys, request, request.Counted(1)), null);
        int first = Stores(request) ? 2 : 1;
        if (TypeOf(request) == CollectionType.Set)
            return (SetsOf(keys, request, request.Parts[first..]), null);
        Collection[] sets = SetsOf(keys, request, request.Counted(first));
        return (sets, Options.Parse(request, first + 1 + sets.Length, sets.Length));
    }

    private static Collection[] SetsOf(KeyLookup keys, Request request, byte[][] names) =>
    [
        .. names.Select(name => keys(name)).Select(key => Walk.RequireShort(
            key, key.As(key.Value?.Collection?.Type == CollectionType.Set ? CollectionType.Set : TypeOf(request)))),
    ];

    /// <summary>Visits the result in the order of the names.</summary>
    /// <returns>The number of its members.</returns>
    private static int Combine(Request request, Collection[] sets, MemberVisitor take)
    {
        if (request.Name[1] == 'i')
            return Filter([.. sets.OrderBy(static set => set.Count)], isInOthers: true, LimitOf(request) ?? int.MaxValue, take);
        if (request.Name[1] == 'd')
            return Filter(sets, isInOthers: false, int.MaxValue, take);

        byte[][] names = [.. sets.SelectMany(static set => set.Names).Distinct(BytesComparer.Instance).Order(BytesComparer.Instance)];
        Array.ForEach(names, name => take(name, default));
        return names.Length;
    }

    // The names of the first set that are in all others, or in none.
    private static int Filter(Collection[] sets, bool isInOthers, int limit, MemberVisitor take)
    {
        int found = 0;
        for (int start = 0, count; start < sets[0].Count && found < limit; start += count)
            sets[0].Visit(start, count = Math.Min(sets[0].Count - start, Math.Max(limit, FilteredMin)), Test);
        return found;

        void Test(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
        {
            int next = 1;
            while (next < sets.Length && sets[next].Contains(name) == isInOthers)
                next++;
            if (next < sets.Length || found == limit)
                return;
            found++;
            take(name, value);
        }
    }

    private sealed record Options(double[] Weights, string Aggregate = "sum", bool HasScores = false)
    {
        public static Options Parse(Request request, int first, int sets)
        {
            var options = new Options([.. Enumerable.Repeat(1.0, sets)]);
            bool isDifference = request.Name[1] == 'd', stores = Stores(request);
            for (int at = first; at < request.Count; at++)
            {
                options = request.Keyword(at) switch
                {
                    "weights" when !isDifference && at + sets < request.Count => options with
                    {
                        Weights = [.. options.Weights.Select(_ => Score.Parse(request[++at], "ERR weight value is not a float"))],
                    },
                    "aggregate" when !isDifference && request.Keyword(++at) is ("sum" or "min" or "max") and var word =>
                        options with { Aggregate = word },
                    "withscores" when !stores => options with { HasScores = true },
                    _ => throw RedisException.Syntax,
                };
            }

            return options;
        }

        public double ScoreOf(byte[] name, Collection[] sets)
        {
            double? all = null;
            for (int at = 0; at < sets.Length; at++)
            {
                if (sets[at][name] is not { } item)
                    continue;
                double score = Defined(Weights[at] * (sets[at].Type == CollectionType.Set ? 1 : item.Score));
                all = all is not { } left ? score
                    : Aggregate switch { "min" => Math.Min(left, score), "max" => Math.Max(left, score), _ => Defined(left + score) };
            }

            return all!.Value;
        }

        private static double Defined(double score) => double.IsNaN(score) ? 0 : score;
    }
}
