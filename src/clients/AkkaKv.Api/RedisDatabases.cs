using System.Collections.Frozen;

namespace AkkaKv.Api;

/// <summary>The buckets that Redis clients see. A value does not record its protocol, so all their values count as Redis's.</summary>
internal static class RedisDatabases
{
    /// <summary>By the number of the database.</summary>
    public static IReadOnlyList<string> Buckets { get; } =
        [.. Enumerable.Range(0, 32).Select(static database => $"{(database < 16 ? "" : StrongNames.Prefix)}db{database}")];

    private static FrozenSet<string> Names { get; } = Buckets.ToFrozenSet(StringComparer.Ordinal);

    public static bool Contains(string bucket) => Names.Contains(bucket);

    /// <summary>True also for the bucket of memcached.</summary>
    public static bool TakesCommands(string bucket) => bucket == "memcached" || Contains(bucket);

    /// <summary>The same for the name of an ordinary bucket in ASCII.</summary>
    public static bool TakesCommands(ReadOnlySpan<byte> bucket) =>
        bucket is [(byte)'d', (byte)'b', >= (byte)'0' and <= (byte)'9'] or [(byte)'d', (byte)'b', (byte)'1', >= (byte)'0' and <= (byte)'5']
        || bucket.SequenceEqual("memcached"u8);
}
