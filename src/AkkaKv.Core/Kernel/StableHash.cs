using AkkaKv.Api.Hashing;

namespace AkkaKv.Core.Kernel;

/// <summary>XXH64, which is equal on every machine and in every version. The client places keys with the same code.</summary>
public static class StableHash
{
    /// <summary>The 64-bit hash of the bytes.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong seed = 0) => Xxh64.Of(bytes, seed);
}
