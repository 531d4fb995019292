using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace AkkaKv.Server.Tests.Features;

internal readonly record struct Place(string Bucket, string Key)
{
    public override string ToString() => $"{Bucket}/{Key}";
}

/// <summary>What a key has, whatever its type: the marks of the writes that it shows.</summary>
/// <param name="Marks">Sorted, with a space between them.</param>
/// <param name="LastHour">The hour of the test's clock in which the key expires; null for never.</param>
internal sealed partial record Held(string Marks, int? LastHour = null)
{
    public static string MarkOf(int write) => $"MARK{write:D4}K";

    public static IEnumerable<string> MarksIn(string text) => Mark().Matches(text).Select(match => match.Value);

    public static Held Of(string text, int? lastHour = null) => new(string.Join(' ', MarksIn(text).Order(StringComparer.Ordinal)), lastHour);

    public Held With(string mark) => Of(Marks + mark, LastHour);

    [GeneratedRegex(@"MARK\d{4}K", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Mark();
}

internal enum CacheSize
{
    /// <summary>The bucket does not evict.</summary>
    None,

    /// <summary>The live keys always fit.</summary>
    Roomy,

    /// <summary>At most one key stays.</summary>
    Tiny,
}

/// <summary>The settings that the test changes.</summary>
/// <param name="Cache">Of <see cref="StoreModel.Cache"/>.</param>
/// <param name="HasHistory">Of <see cref="StoreModel.Orders"/>.</param>
/// <param name="HasLifetime">Of <see cref="StoreModel.Orders"/>.</param>
internal readonly record struct ModelSettings(CacheSize Cache, bool HasHistory, bool HasLifetime);

/// <summary>What the cluster must have. It is immutable, so a backup is a reference to the model of its time.</summary>
internal sealed record StoreModel
{
    /// <summary>An ordinary bucket of typed values.</summary>
    public const string Orders = "orders";

    /// <summary>An ordinary bucket with siblings, structured values and large values.</summary>
    public const string Carts = "carts";

    /// <summary>The bucket of Redis.</summary>
    public const string Cache = "db0";

    /// <summary>A strong bucket with tags. It always has a history.</summary>
    public const string Users = "strong:users";

    public static readonly ImmutableArray<string> Buckets = [Orders, Carts, Cache, Users];

    public ImmutableDictionary<Place, Held> Keys { get; init; } = [];

    public ModelSettings Settings { get; init; }

    /// <summary>The marks of the journal's events, in the order of their writes.</summary>
    public ImmutableList<string> Events { get; init; } = [];

    /// <summary>The number of the first events that the actor has deleted.</summary>
    public int DeletedEvents { get; init; }

    /// <summary>The projection of the events has stored an offset.</summary>
    public bool HasOffset { get; init; }

    /// <summary>The keys that have not expired before this hour.</summary>
    public StoreModel At(int hour) => Without((_, held) => held.LastHour < hour);

    public StoreModel Without(Func<Place, Held, bool> isGone) =>
        this with { Keys = Keys.RemoveRange(Keys.Where(entry => isGone(entry.Key, entry.Value)).Select(entry => entry.Key)) };

    /// <param name="place">The key.</param>
    /// <param name="held">Null deletes it.</param>
    public StoreModel With(Place place, Held? held) => this with { Keys = held is null ? Keys.Remove(place) : Keys.SetItem(place, held) };

    /// <summary>The keys after a restore or an import of <paramref name="copy"/>.</summary>
    public StoreModel Restored(StoreModel copy, string? bucket, bool deletesOthers)
    {
        StoreModel kept = Without((place, _) => deletesOthers && IsChosen(place));
        return this with { Keys = kept.Keys.SetItems(copy.Keys.Where(entry => IsChosen(entry.Key))) };

        bool IsChosen(Place place) => bucket is null || bucket == place.Bucket;
    }

    public string[] LinesOf(string bucket) =>
        [.. Keys.Where(entry => entry.Key.Bucket == bucket).Select(entry => $"{entry.Key.Key} {entry.Value.Marks}").Order(StringComparer.Ordinal)];

    /// <summary>A line for each key that differs, as a dry run lists it.</summary>
    public string[] ChangesTo(StoreModel later) =>
    [
        .. Keys.Keys.Union(later.Keys.Keys).Where(place => Keys.GetValueOrDefault(place) != later.Keys.GetValueOrDefault(place))
            .Select(place => $"{(!Keys.ContainsKey(place) ? "add" : later.Keys.ContainsKey(place) ? "replace" : "delete")} {place}")
            .Order(StringComparer.Ordinal),
    ];
}
