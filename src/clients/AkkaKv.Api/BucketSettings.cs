using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;

namespace AkkaKv.Api;

/// <summary>The settings of a bucket on which the members agree. Null leaves a value to the nodes' own settings.</summary>
/// <remarks>
/// A request overrides all but the size and the history. A strong bucket takes only an expiry and a history.
/// An instance <em>names</em> the properties that were assigned, also with null. <see cref="IBucketAdmin.ConfigureAsync"/> changes those.
/// </remarks>
public sealed record BucketSettings
{
    private const int Count = 6;

    private static readonly ImmutableSortedSet<string> NoNames = ImmutableSortedSet.Create<string>(StringComparer.OrdinalIgnoreCase);

    private ImmutableSortedSet<string> _named = NoNames;

    /// <summary>The longest <see cref="DefaultTtl"/>: 100 years.</summary>
    public static TimeSpan TtlMax { get; } = TimeSpan.FromDays(36_500);

    /// <summary>The longest <see cref="History"/>: 30 days.</summary>
    public static TimeSpan HistoryMax { get; } = TimeSpan.FromDays(30);

    /// <summary>The replies that a read needs: 1 to N, or <see cref="Quorums.Local"/>.</summary>
    public int? R { get; init => field = Named(value); }

    /// <summary>The acknowledgements that a write needs: 1 to N, or one of <see cref="Quorums"/>.</summary>
    public int? W { get; init => field = Named(value); }

    /// <summary>Whether each write replaces all values that its coordinating replica holds.</summary>
    public bool? LastWriteWins { get; init => field = Named(value); }

    /// <summary>The lifetime of a key after a write that leaves it without an expiry, in whole milliseconds.</summary>
    public TimeSpan? DefaultTtl { get; init => field = Named(value); }

    /// <summary>Makes the bucket a cache: above this size, and when a node lacks space, it loses its least recently used keys.</summary>
    /// <remarks>At least 1. It is compared with <see cref="BucketInfo.Bytes"/>, which counts each key once.</remarks>
    public long? EvictAboveBytes { get; init => field = Named(value); }

    /// <summary>The time for which the cursor of a watch continues without a loss: 1 second to <see cref="HistoryMax"/>.</summary>
    /// <remarks>Deleted keys then keep their names on the disks for at least twice as long. See docs/using/watching.md.</remarks>
    public TimeSpan? History { get; init => field = Named(value); }

    /// <summary>It names every setting, so it replaces those of a bucket.</summary>
    internal bool IsWhole => _named.Count == Count;

    private (int?, int?, bool?, TimeSpan?, long?, TimeSpan?) Values => (R, W, LastWriteWins, DefaultTtl, EvictAboveBytes, History);

    /// <summary>Compares the values, whichever of them are named.</summary>
    public bool Equals(BucketSettings? other) => Values == other?.Values;

    /// <inheritdoc/>
    public override int GetHashCode() => Values.GetHashCode();

    /// <summary>The same values with all settings named.</summary>
    internal BucketSettings AsWhole() => Over(null);

    /// <summary>A bucket's settings after this change.</summary>
    internal BucketSettings Over(BucketSettings? old)
    {
        return new()
        {
            R = R ?? Kept(nameof(R))?.R,
            W = W ?? Kept(nameof(W))?.W,
            LastWriteWins = LastWriteWins ?? Kept(nameof(LastWriteWins))?.LastWriteWins,
            DefaultTtl = DefaultTtl ?? Kept(nameof(DefaultTtl))?.DefaultTtl,
            EvictAboveBytes = EvictAboveBytes ?? Kept(nameof(EvictAboveBytes))?.EvictAboveBytes,
            History = History ?? Kept(nameof(History))?.History,
        };

        BucketSettings? Kept(string name) => _named.Contains(name) ? null : old;
    }

    /// <summary>The same values. Of those that are null, it removes only the ones with these names.</summary>
    internal BucketSettings Naming(IEnumerable<string> names) => this with { _named = NoNames.Union(names) };

    /// <summary>The same values, with the names of the JSON from which they were read.</summary>
    internal BucketSettings AsPatch(ReadOnlySpan<byte> json) =>
        Naming(json.IsEmpty ? [] : JsonElement.Parse(json).EnumerateObject().Select(static member => member.Name));

    /// <summary>Unless it is whole, the JSON is a merge patch (RFC 7396): it has null for each setting that it removes.</summary>
    internal string ToJson(JsonTypeInfo<BucketSettings> type)
    {
        JsonObject json = JsonSerializer.SerializeToNode(this, type)!.AsObject();
        foreach (string name in IsWhole ? NoNames : _named)
            json.TryAdd(JsonNamingPolicy.CamelCase.ConvertName(name), null);
        return json.ToJsonString();
    }

    private T Named<T>(T value, [CallerMemberName] string name = "")
    {
        _named = _named.Add(name);
        return value;
    }
}
