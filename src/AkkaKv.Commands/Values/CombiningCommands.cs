using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The union, the intersection and the difference of sets and sorted sets. A member of a set has the score 1.</summary>
internal static class CombiningCommands
{
    public static KeyCommand[] All =>
    [
        .. FormsOf("union"), .. FormsOf("inter"), .. FormsOf("diff"),
        KeyCommand.Read("sintercard", -3, CountCommon, keys: default) with { KeyCountIndex = 1 },
        KeyCommand.Read("zintercard", -3, CountCommon, keys: default) with { KeyCountIndex = 1 },
    ];

    private static KeyCommand[] FormsOf(string name) =>
    [
        KeyCommand.Read($"s{name}", -2, ShowSet, keys: (1, -1, 1)),
        KeyCommand.Write($"s{name}store", -3, StoreSet, keys: (1, -1, 1)),
        KeyCommand.Read($"z{name}", -3, ShowSorted, keys: default) with { KeyCountIndex = 1 },
        KeyCommand.Write($"z{name}store", -4, StoreSorted, keys: (1, 1, 1)) with { KeyCountIndex = 2 },
    ];

    private static Reply ShowSet(KeyLookup keys, Request request)
    {
        KeyState first = keys(request[1]);
        return first.Resp.Set(SortedSetCommands.Show(first, Combine(request, SetsOf(keys, request, request.Parts[1..])), hasScores: false));
    }

    private static Reply StoreSet(KeyLookup keys, Request request) =>
        SortedSetCommands.Replace(keys(request[1]), CollectionType.Set, Combine(request, SetsOf(keys, request, request.Parts[2..])));

    private static Reply ShowSorted(KeyLookup keys, Request request)
    {
        Collection[] sets = SetsOf(keys, request, request.Counted(1));
        var options = Options.Parse(request, first: 2 + sets.Length, sets.Length);
        IEnumerable<Scored> members = Combine(request, sets, options)
            .OrderBy(static one => one.Score).ThenBy(static one => one.Name, BytesComparer.Instance);
        return SortedSetCommands.Show(keys(request[2]), members, options.HasScores);
    }

    private static Reply StoreSorted(KeyLookup keys, Request request)
    {
        Collection[] sets = SetsOf(keys, request, request.Counted(2));
        var options = Options.Parse(request, first: 3 + sets.Length, sets.Length);
        return SortedSetCommands.Replace(keys(request[1]), CollectionType.SortedSet, Combine(request, sets, options));
    }

    private static Reply CountCommon(KeyLookup keys, Request request)
    {
        byte[][] names = request.Counted(1);
        int at = 2 + names.Length;
        if (request.Count != at && (request.Count != at + 2 || request.Keyword(at) != "limit"))
            throw RedisException.Syntax;
        long limit = request.Count == at ? 0 : request.Natural(at + 1, "ERR LIMIT can't be negative");
        return Combine(request, SetsOf(keys, request, names)).Take(limit == 0 ? int.MaxValue : int.CreateSaturating(limit)).Count();
    }

    private static Collection[] SetsOf(KeyLookup keys, Request request, byte[][] names) =>
    [
        .. names.Select(name => keys(name)).Select(key => request.Name[0] == 's' || key.Value?.Collection?.Type == CollectionType.Set
            ? key.As(CollectionType.Set)
            : key.As(CollectionType.SortedSet)),
    ];

    // In the order of the names.
    private static IEnumerable<Scored> Combine(Request request, Collection[] sets, Options? options = null)
    {
        IEnumerable<byte[]> names = request.Name[1] switch
        {
            'u' => sets.SelectMany(static set => set.Names).Distinct(BytesComparer.Instance).Order(BytesComparer.Instance),
            'i' => sets.MinBy(static set => set.Count)!.Names.Where(name => Array.TrueForAll(sets, set => set[name] is not null)),
            _ => sets[0].Names.Where(name => sets.Skip(1).All(set => set[name] is null)),
        };
        return names.Select(name => new Scored(name, options?.ScoreOf(name, sets) ?? 0));
    }

    private sealed record Options(double[] Weights, string Aggregate = "sum", bool HasScores = false)
    {
        public static Options Parse(Request request, int first, int sets)
        {
            var options = new Options([.. Enumerable.Repeat(1.0, sets)]);
            bool isDifference = request.Name[1] == 'd', stores = request.Name.EndsWith("store", StringComparison.Ordinal);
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

        public double ScoreOf(byte[] name, Collection[] sets) => sets.Zip(Weights).Where(one => one.First[name] is not null)
            .Select(one => Defined(one.Second * (one.First.Type == CollectionType.Set ? 1 : one.First[name]!.Score)))
            .Aggregate((left, right) =>
                Aggregate switch { "min" => Math.Min(left, right), "max" => Math.Max(left, right), _ => Defined(left + right) });

        private static double Defined(double score) => double.IsNaN(score) ? 0 : score;
    }
}
