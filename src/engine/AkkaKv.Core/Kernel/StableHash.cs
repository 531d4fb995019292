using System.IO.Hashing;

namespace AkkaKv.Core.Kernel;

/// <summary>XXH64, which is equal on every machine and in every version.</summary>
public static class StableHash
{
    /// <summary>The 64-bit hash of the bytes.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes, ulong seed = 0) => XxHash64.HashToUInt64(bytes, (long)seed);
}
