using System.Text;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Inspection;

/// <summary>What a node must know of its directory before it opens the store, which would change the directory.</summary>
/// <param name="IsFenced">It has replicated logs, so earlier releases refuse it already. Its log is then not read.</param>
/// <param name="Fact">The newest value of the requested fact; empty for none.</param>
public sealed record DirectoryPreview(bool IsFenced, ReadOnlyMemory<byte> Fact)
{
    private const int PieceBytes = 1 << 20;

    /// <returns>Null for a directory that cannot be read. Its opening names the cause.</returns>
    public static DirectoryPreview? Of(string directory, string fact)
    {
        if (!File.Exists(Path.Combine(directory, Manifest.FileName)))
            return new(IsFenced: false, default);
        try
        {
            var disk = new ReadOnlyDisk(directory);
            using IDisposable held = disk.Lock();
            var manifest = Manifest.Load(disk);
            bool isFenced = manifest.FormatVersion >= Manifest.EntriesVersion;
            return new(isFenced, isFenced ? default : Newest(disk, manifest.StoreId, Encoding.ASCII.GetBytes(fact)));
        }
        catch (Exception unreadable) when (unreadable is StoreOpenException or IOException)
        {
            return null;
        }
    }

    private static byte[] Newest(ReadOnlyDisk disk, ulong storeId, byte[] fact)
    {
        (byte[] newest, byte[] buffer) = ([], new byte[PieceBytes]);
        using var files = new SegmentTable();
        var indexes = new IndexReader(disk, storeId);
        foreach (LogFileName name in LogLayout.Of(disk).Files)
        {
            var file = LogFile.Open(disk, name, storeId);
            files.Add(file);
            if (indexes.TryReplay(file, (LogPosition _, in RecordView record) => Take(record.Type, record.Key, record.Object), out _))
                continue;
            for (var reader = new RecordReader(storeId, buffer, file); reader.Next();)
            {
                foreach (FoundRecord record in reader.Records)
                    Take(record.Type, reader.KeyOf(record), reader.ObjectOf(record));
            }
        }

        return newest;

        void Take(RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
        {
            if (type == RecordType.Fact && key.SequenceEqual(fact))
                newest = value.ToArray();
        }
    }
}
