using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore;

/// <summary>Parses the query of a request for keys. Unknown and malformed parameters are errors and never ignored.</summary>
internal static class KvQueryParser
{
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

    /// <returns>Null when the value is valid, else the values that are allowed.</returns>
    private static string? Read(ReadOnlySpan<char> name, ReadOnlySpan<char> value, ref KvQuery query)
    {
        if (With(query, name, value) is not { } read)
            return Allowed(name, isWatch: query.Watch is not null);
        query = read;
        return null;
    }

    /// <returns>Null for a malformed value.</returns>
    private static KvQuery? With(in KvQuery query, ReadOnlySpan<char> name, ReadOnlySpan<char> value) => name switch
    {
        "n" when Quorums.Parse(value) is >= 0 and var n => query with { Options = query.Options with { N = n } },
        "r" when Quorums.Parse(value) is { } r => query with { Options = query.Options with { R = r } },
        "w" when Quorums.Parse(value) is { } w => query with { Options = query.Options with { W = w } },
        "quorum" when value is "strict" or "sloppy" or "committed" =>
            query with { Options = query.Options with { Mode = Enum.Parse<QuorumMode>(value, ignoreCase: true) } },
        "timeout" when DurationText.TryParse(value, out var timeout) => query with { Options = query.Options with { Timeout = timeout } },
        "key" when PercentEncoding.TryDecode(value, out var key) => query with { Key = key },
        "sibling" when !value.IsEmpty && PercentEncoding.TryDecode(value, out var tag) && StrictText.TryDecode(tag, out var text) =>
            query with { Sibling = text },
        "ttl" when DurationText.TryParse(value, out var life) && life > TimeSpan.Zero => query with { TimeToLive = life },
        "merge" when value is "json" => query with { MergesJson = true },
        "lww" when FlagOf(value) is { } wins => query with { LastWriteWins = wins },
        "from" or "cursor" or "wait" or "values" when query.Watch is { } watch =>
            With(watch, name, value) is { } read ? query with { Watch = read } : null,
        "cursor" => query with { KeysCursor = value.ToString() },
        _ => query.Keys is { } keys && With(keys, name, value) is { } read ? query with { Keys = read } : null,
    };

    private static WatchQuery? With(WatchQuery watch, ReadOnlySpan<char> name, ReadOnlySpan<char> value) => name switch
    {
        "from" when value is "start" => watch with { FromStart = true },
        "cursor" when !value.IsEmpty => watch with { Cursor = value.ToString() },
        "wait" when DurationText.TryParse(value, out var wait) => watch with { Wait = wait },
        "values" when FlagOf(value) is { } withValues => watch with { WithValues = withValues },
        _ => null,
    };

    private static KeyQuery? With(KeyQuery keys, ReadOnlySpan<char> name, ReadOnlySpan<char> value) => name switch
    {
        "prefix" when PercentEncoding.TryDecode(value, out var prefix) => keys with { Prefix = prefix },
        "from" when PercentEncoding.TryDecode(value, out var first) => keys with { From = first },
        "before" when PercentEncoding.TryDecode(value, out var before) => keys with { Before = before },
        "sorted" when FlagOf(value) is { } sorted => keys with { Sorted = sorted },
        "descending" when FlagOf(value) is { } descending => keys with { Descending = descending },
        "limit" when int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) => keys with { Limit = limit },
        _ => null,
    };

    private static bool? FlagOf(ReadOnlySpan<char> value) => value is "true" or "false" ? value is "true" : null;

    private static string Allowed(ReadOnlySpan<char> name, bool isWatch) => name switch
    {
        "n" => "a whole number from 1 to 15",
        "r" => "a whole number from 1 to 15, or local",
        "w" => "a whole number from 1 to 15, local or each",
        "quorum" => "\"strict\", \"sloppy\" or \"committed\"",
        "timeout" or "ttl" or "wait" => DurationText.Required,
        "from" when isWatch => "\"start\"",
        "key" or "prefix" or "from" or "before" => PercentEncoding.Required,
        "sibling" => "the tag of one of the key's siblings",
        "merge" => "\"json\"",
        "cursor" => "a cursor",
        "limit" => $"a whole number from 1 to {KeyQuery.LimitMax}",
        _ => "\"true\" or \"false\"",
    };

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
