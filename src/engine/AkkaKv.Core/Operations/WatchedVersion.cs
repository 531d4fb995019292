using System.Runtime.InteropServices;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Operations;

/// <summary>The version of an ordinary key that WATCH compares.</summary>
internal static class WatchedVersion
{
    /// <summary>
    /// Each change leaves a new dot. A later ballot alone is no change, nor is the tombstone that carries it for an absent key.
    /// </summary>
    public static ulong Of(SiblingSet set)
    {
        ulong hash = set.Entries.Digest;
        foreach (VersionedValue value in set.Plain)
        {
            if (value is not { IsOrdered: true, Content: { IsTombstone: true, Yields: true } })
                hash = Mix(Mix(hash, value.Dot.Writer), value.Dot.Counter);
        }

        return hash;
    }

    /// <summary>The reply of the command that asks for the version. It also changes when the value expires.</summary>
    public static OperationResult ResultOf(SiblingSet set, long nowMillis) =>
        new(Reply.Status($"{Of(set):x}{StructuredValue.HasAnyValue(set, nowMillis)}").Bytes);

    public static ulong Mix(ulong hash, ulong next) => StableHash.Of(MemoryMarshal.AsBytes(new ReadOnlySpan<ulong>(in next)), hash);
}
