using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Upgrades;

/// <summary>The terms of the primaries of an earlier release. A log begins above them, so that ballots keep growing.</summary>
internal static class EarlierTerms
{
    /// <summary>A majority has promised each term with a write, so the merged copies of the owners have the highest one.</summary>
    /// <returns>0 for none; null when a record cannot be read.</returns>
    public static ulong? HighestOf(IRecordReader store, int[] own, int partitions)
    {
        ulong highest = 0;
        foreach (int partition in own)
        {
            StoreKey key = RegisterState.TermKeyOf(partition, partitions);
            if (store.Read(key, StoreSpace.Objects, out ReadOnlyMemory<byte> stored) != StoreOutcome.Done
                || !SiblingSetCodec.TryDecode(stored, out SiblingSet promise))
                return null;
            highest = Math.Max(highest, RegisterState.Of(promise).Promised);
        }

        return highest;
    }
}
