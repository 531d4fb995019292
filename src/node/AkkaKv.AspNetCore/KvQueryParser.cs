using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary>Parses the query of a request for keys. Unknown and malformed parameters are errors and never ignored.</summary>
internal static class KvQueryParser
{
    private const string Flag = "\"true\" or \"false\"";

    private static readonly string[] ReadNames = ["n", "r", "w", "quorum", "timeout", "key", "sibling", .. PartParameters.Names];
    private static readonly string[] WriteNames = ["n", "r", "w", "quorum", "timeout", "key", "lww", "ttl", "merge"];
    private static readonly string[] UpdateNames = ["n", "r", "w", "quorum", "timeout", "key", "ttl"];
    private static readonly string[] DeleteNames = ["n", "r", "w", "quorum", "timeout", "key"];
    private static readonly string[] PlacementNames = ["n", "key"];
    private static readonly string[] KeyNames = ["key"];
    private static readonly string[] BatchNames = ["n", "r", "w", "quorum", "timeout"];
    private static readonly string[] ListNames = ["prefix", "from", "before", "sorted", "descending", "cursor", "limit"];
    private static readonly string[] CountNames = ["prefix", "from", "before", "cursor"];
    private static readonly string[] WatchNames = ["key", "prefix", "cursor", "wait", "values", "from"];

    /// <summary>Parses the query of a routed request.</summary>
    public static ProblemDocument? Parse(QueryString text, KvQueryScope scope, out KvQuery query) =>
        Parse(text.HasValue ? text.Value.AsSpan(1) : [], scope, out query);

    /// <summary>Parses the text after the "?".</summary>
    /// <returns>Null when the query is valid, else the problem.</returns>
    public static ProblemDocument? Parse(ReadOnlySpan<char> text, KvQueryScope scope, out KvQuery query)
    {
        query = new KvQuery { Options = scope == KvQueryScope.Read ? ResponseBudget.SmallRead : RequestOptions.Default };
        if (scope is KvQueryScope.List or KvQueryScope.Count or KvQueryScope.Watch)
            query.Keys = new KeyQuery("");
        if (scope == KvQueryScope.Watch)
            query.Watch = new WatchQuery(null);
        var seen = 0;
        foreach (var range in text.Split('&'))
        {
            var pair = text[range];
            if (pair.IsEmpty)
                continue;
            var equals = pair.IndexOf('=');
            var name = equals < 0 ? pair : pair[..equals];
            var value = equals < 0 ? [] : pair[(equals + 1)..];
            var slot = IndexOf(Names(scope), name);
            if (slot < 0)
                return Unknown(name.ToString(), scope);
            if ((seen & (1 << slot)) != 0)
                return Problems.InvalidQuery(name.ToString(), "given twice", "once", null);
            seen |= 1 << slot;
            bool isOfPart = scope == KvQueryScope.Read && slot >= ReadNames.Length - PartParameters.Names.Length;
            if ((isOfPart ? PartParameters.Read(ReadNames[slot], value, ref query) : Read(name, value, ref query)) is { } allowed)
                return Problems.InvalidQuery(name.ToString(), value.ToString(), allowed, null);
        }

        return null;
    }

    private static string? Read(ReadOnlySpan<char> name, ReadOnlySpan<char> value, ref KvQuery query) => name switch
    {
        "n" or "r" or "w" => ReadNumber(name[0], value, ref query),
        "quorum" => ReadMode(value, ref query),
        "timeout" => ReadTimeout(value, ref query),
        "key" => ReadKey(value, ref query),
        "sibling" => ReadSibling(value, ref query),
        "ttl" => ReadTimeToLive(value, ref query),
        "merge" => (query.MergesJson = value is "json") ? null : "\"json\"",
        "from" when query.Watch is { } watch => (query.Watch = watch with { FromStart = value is "start" }).FromStart ? null : "\"start\"",
        "values" => ReadValues(value, ref query),
        "prefix" or "from" or "before" => ReadBound(name, value, ref query),
        "sorted" or "descending" => ReadOrder(name, value, ref query),
        "cursor" when query.Watch is { } watch => (query.Watch = watch with { Cursor = value.ToString() }).Cursor is "" ? "a cursor" : null,
        "wait" => ReadWait(value, ref query),
        "cursor" => ReadCursor(value, ref query),
        "limit" => ReadLimit(value, ref query),
        _ => ReadLastWriteWins(value, ref query),
    };

    private static string? ReadNumber(char name, ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (Quorums.Parse(value) is not { } number || (name == 'n' && number < 0))
            return "a whole number from 1 to 15" + name switch { 'n' => "", 'r' => ", or local", _ => ", local or each" };
        query.Options = name switch
        {
            'n' => query.Options with { N = number },
            'r' => query.Options with { R = number },
            _ => query.Options with { W = number },
        };
        return null;
    }

    private static string? ReadOrder(ReadOnlySpan<char> name, ReadOnlySpan<char> value, ref KvQuery query)
    {
        query.Keys = name is "sorted" ? query.Keys! with { Sorted = value is "true" } : query.Keys! with { Descending = value is "true" };
        return value is "true" or "false" ? null : Flag;
    }

    private static string? ReadMode(ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (value is not ("strict" or "sloppy" or "committed"))
            return "\"strict\", \"sloppy\" or \"committed\"";
        query.Options = query.Options with { Mode = Enum.Parse<QuorumMode>(value, ignoreCase: true) };
        return null;
    }

    private static string? ReadTimeout(ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (!DurationText.TryParse(value, out var timeout))
            return DurationText.Required;
        query.Options = query.Options with { Timeout = timeout };
        return null;
    }

    private static string? ReadTimeToLive(ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (!DurationText.TryParse(value, out var life) || life <= TimeSpan.Zero)
            return DurationText.Required;
        query.TimeToLive = life;
        return null;
    }

    private static string? ReadKey(ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (!PercentEncoding.TryDecode(value, out var key))
            return PercentEncoding.Required;
        query.Key = key;
        return null;
    }

    private static string? ReadSibling(ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (value.IsEmpty || !PercentEncoding.TryDecode(value, out var tag) || !StrictText.TryDecode(tag, out var text))
            return "the tag of one of the key's siblings";
        query.Sibling = text;
        return null;
    }

    private static string? ReadLastWriteWins(ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (value is not ("true" or "false"))
            return Flag;
        query.LastWriteWins = value is "true";
        return null;
    }

    private static string? ReadBound(ReadOnlySpan<char> name, ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (!PercentEncoding.TryDecode(value, out var bytes))
            return PercentEncoding.Required;
        query.Keys = name switch
        {
            "prefix" => query.Keys! with { Prefix = bytes },
            "from" => query.Keys! with { From = bytes },
            _ => query.Keys! with { Before = bytes },
        };
        return null;
    }

    private static string? ReadCursor(ReadOnlySpan<char> value, ref KvQuery query)
    {
        query.KeysCursor = value.ToString();
        return null;
    }

    private static string? ReadWait(ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (!DurationText.TryParse(value, out var wait))
            return DurationText.Required;
        query.Watch = query.Watch! with { Wait = wait };
        return null;
    }

    private static string? ReadValues(ReadOnlySpan<char> value, ref KvQuery query)
    {
        query.Watch = query.Watch! with { WithValues = value is "true" };
        return value is "true" or "false" ? null : Flag;
    }

    private static string? ReadLimit(ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (!int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var limit))
            return $"a whole number from 1 to {KeyQuery.LimitMax}";
        query.Keys = query.Keys! with { Limit = limit };
        return null;
    }

    public static string[] Names(KvQueryScope scope) => scope switch
    {
        KvQueryScope.Read => ReadNames,
        KvQueryScope.Write => WriteNames,
        KvQueryScope.Update => UpdateNames,
        KvQueryScope.Delete => DeleteNames,
        KvQueryScope.Batch => BatchNames,
        KvQueryScope.List => ListNames,
        KvQueryScope.Count => CountNames,
        KvQueryScope.Watch => WatchNames,
        KvQueryScope.Key => KeyNames,
        _ => PlacementNames,
    };

    private static int IndexOf(string[] names, ReadOnlySpan<char> name)
    {
        for (var slot = 0; slot < names.Length; slot++)
        {
            if (name.SequenceEqual(names[slot]))
                return slot;
        }

        return -1;
    }

    private static ProblemDocument Unknown(string name, KvQueryScope scope) =>
        Problems.UnknownQuery(name, string.Join(", ", Names(scope)), NearestName.Of(name, Names(scope)));
}
