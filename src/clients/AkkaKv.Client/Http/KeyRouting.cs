using AkkaKv.Api;
using AkkaKv.Api.Hashing;

namespace AkkaKv.Client.Http;

/// <summary>The hash by which the cluster places the key of a call; null for a call that any node refuses.</summary>
internal static class KeyRouting
{
    public static ulong? HashOf(EntryKey key) => HashOf(key.Bucket, key.Name.Span);

    public static ulong? HashOf(StrongRequest request) => request.Steps is [var first, ..] ? HashOf(request.KeyOf(first)) : null;

    private static ulong? HashOf(string bucket, ReadOnlySpan<byte> name)
    {
        name = StrongNames.IsStrong(bucket) ? StrongNames.RegisterOf(name) : name;
        int length = KeyHash.LengthOf(bucket, name);
        return (uint)length <= KeyHash.BytesMax ? KeyHash.Write(bucket, name, stackalloc byte[length]) : null;
    }
}
