namespace AkkaKv.Api;

/// <summary>The names of strong buckets and of their registers. See ADR 61.</summary>
internal static class StrongNames
{
    /// <summary>A bucket is strong if its name starts with this.</summary>
    public const string Prefix = "strong:";

    /// <summary>True for the name of a strong bucket.</summary>
    public static bool IsStrong(string bucket) => bucket.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The first <c>{tag}</c> of a key, with its braces, as in Redis Cluster; empty when it has none.</summary>
    public static ReadOnlySpan<byte> TagOf(ReadOnlySpan<byte> key)
    {
        int start = key.IndexOf((byte)'{');
        int length = start < 0 ? 0 : key[start..].IndexOf((byte)'}') + 1;
        return length > 2 ? key.Slice(start, length) : default;
    }

    /// <summary>The name of the register that holds a key: its tag, or else the key itself.</summary>
    public static ReadOnlySpan<byte> RegisterOf(ReadOnlySpan<byte> key) => TagOf(key) is { IsEmpty: false } tag ? tag : key;

    /// <summary>True for the same key, and for two keys of one register.</summary>
    internal static bool ShareObject(EntryKey one, EntryKey other) => one == other
        || (one.Bucket == other.Bucket && IsStrong(one.Bucket) && ShareRegister(one.Name.Span, other.Name.Span));

    internal static bool ShareRegister(ReadOnlySpan<byte> one, ReadOnlySpan<byte> other) =>
        RegisterOf(one).SequenceEqual(RegisterOf(other));
}
