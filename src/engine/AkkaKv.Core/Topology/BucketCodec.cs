using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The buckets within the encoding of a configuration.</summary>
/// <remarks>
/// Layout: epoch (varint), change id (8 bytes), count. Each entry has its name, generation (varint), former quorum, and 0, or 1 and its
/// settings: R, W, last-write-wins (1 no, 2 yes; one byte each) and the lifetime in milliseconds (varint), each 0 when it is not set.
/// R and W may be the negative values of <see cref="Quorums"/>.
/// </remarks>
internal static class BucketCodec
{
    public static void Write(ref ByteWriter writer, BucketCatalog catalog)
    {
        writer.VarInt((ulong)catalog.Epoch);
        writer.UInt64(catalog.ChangeId);
        writer.VarInt((ulong)catalog.Entries.Length);
        foreach (BucketEntry entry in catalog.Entries)
        {
            writer.Text(entry.Name);
            writer.VarInt((ulong)entry.Generation);
            writer.Byte((byte)entry.FormerQuorum);
            writer.Byte(entry.Settings is null ? (byte)0 : (byte)1);
            if (entry.Settings is not { } settings)
                continue;
            writer.Byte((byte)(settings.R ?? 0));
            writer.Byte((byte)(settings.W ?? 0));
            writer.Byte(settings.LastWriteWins switch { null => 0, false => 1, true => 2 });
            writer.VarInt((ulong)(settings.DefaultTtl?.TotalMilliseconds ?? 0));
        }
    }

    public static BucketCatalog Read(ref ByteReader reader)
    {
        (long epoch, ulong changeId) = ((long)reader.VarInt(), reader.UInt64());
        return new BucketCatalog(epoch, changeId, [.. reader.List(2 * BucketRules.BucketsMax, ReadEntry)]);
    }

    public static BucketCatalog ReadRule(ref ByteReader reader, BucketCatalog read) =>
        new(read.Epoch, read.ChangeId, read.Entries) { MajorityRule = (MajorityRule)reader.Byte() };

    /// <summary>Writes <see cref="BucketSettings.EvictAboveBytes"/> (varint) for each entry, or 0 when it is not set.</summary>
    public static void WriteSizes(ref ByteWriter writer, BucketCatalog catalog)
    {
        foreach (BucketEntry entry in catalog.Entries)
            writer.VarInt((ulong)(entry.Settings?.EvictAboveBytes ?? 0));
    }

    public static BucketCatalog ReadSizes(ref ByteReader reader, BucketCatalog read)
    {
        BucketEntry[] entries = [.. read.Entries];
        foreach (ref BucketEntry entry in entries.AsSpan())
        {
            if ((long)reader.VarInt() is not 0 and var bytes && entry.Settings is { } settings)
                entry = entry with { Settings = settings with { EvictAboveBytes = bytes } };
        }

        return new BucketCatalog(read.Epoch, read.ChangeId, [.. entries]) { MajorityRule = read.MajorityRule };
    }

    /// <summary>Writes the history of each entry in milliseconds, or 0. Its two epochs follow a history (varints).</summary>
    public static void WriteHistories(ref ByteWriter writer, BucketCatalog catalog)
    {
        foreach (BucketEntry entry in catalog.Entries)
        {
            writer.VarInt((ulong)(entry.Settings?.History?.TotalMilliseconds ?? 0));
            if (entry.Settings?.History is null)
                continue;
            writer.VarInt((ulong)entry.HistorySince);
            writer.VarInt((ulong)entry.HistoryCutIn);
        }
    }

    public static BucketCatalog ReadHistories(ref ByteReader reader, BucketCatalog read)
    {
        BucketEntry[] entries = [.. read.Entries];
        foreach (ref BucketEntry entry in entries.AsSpan())
        {
            ulong millis = reader.VarInt();
            if (millis == 0 || millis > BucketSettings.HistoryMax.TotalMilliseconds || entry.Settings is null)
                continue;
            BucketSettings settings = entry.Settings with { History = TimeSpan.FromMilliseconds((long)millis) };
            entry = entry with { Settings = settings, HistorySince = (long)reader.VarInt(), HistoryCutIn = (long)reader.VarInt() };
        }

        return new BucketCatalog(read.Epoch, read.ChangeId, [.. entries]) { MajorityRule = read.MajorityRule };
    }

    private static BucketEntry ReadEntry(ref ByteReader reader)
    {
        (string name, long generation, int former) = (reader.Text(EntryKey.BucketCharsMax), (long)reader.VarInt(), reader.Byte());
        return new BucketEntry(name, generation, reader.Byte() == 0 ? null : ReadSettings(ref reader), former);
    }

    // A lifetime past the limit is read as none, so the configuration is refused as not canonical.
    private static BucketSettings ReadSettings(ref ByteReader reader) => new()
    {
        R = (sbyte)reader.Byte() is not 0 and var r ? r : null,
        W = (sbyte)reader.Byte() is not 0 and var w ? w : null,
        LastWriteWins = reader.Byte() is > 0 and var wins ? wins == 2 : null,
        DefaultTtl = reader.VarInt() is > 0 and var millis && millis <= BucketSettings.TtlMax.TotalMilliseconds
            ? TimeSpan.FromMilliseconds((long)millis)
            : null,
    };
}
