using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Inspection;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Backup;

/// <summary>Reads the log of a node's copy piece by piece, and verifies every checksum in it.</summary>
internal sealed class CopyScan(StoppedStore store, RecordDecryptor? decryptor)
{
    private const int PieceBytes = 64 << 10;

    /// <summary>The newest value of each fact among the records so far.</summary>
    public Dictionary<string, byte[]> Facts { get; } = new(StringComparer.Ordinal);

    /// <summary>The records of keys.</summary>
    /// <exception cref="Disk.StoreOpenException">The log is damaged.</exception>
    public IEnumerable<CopyEntry> Read(IReadOnlyList<LogFile> files)
    {
        var buffer = new byte[PieceBytes];
        foreach ((int place, LogFile file) in files.Index())
        {
            var reader = new RecordReader(store.StoreId, buffer, file);
            while (reader.Next())
            {
                for (int at = 0; at < reader.Records.Length; at++)
                {
                    if (Take(reader, reader.Records[at], place) is { } entry)
                        yield return entry;
                }
            }

            if (reader.DamagedAt is { } end)
                store.RequireEndAt(file.Name, end);
        }
    }

    private CopyEntry? Take(RecordReader reader, FoundRecord record, int file)
    {
        ReadOnlySpan<byte> key = reader.KeyOf(record), content = reader.ObjectOf(record);
        if (record.Type == RecordType.Fact)
            Facts[Encoding.ASCII.GetString(key)] = content.ToArray();
        if (NeededRecords.SpaceOf(record.Type) is not { } space)
            return null;
        CopyKind kind = ObjectPatches.IsPatch(key) ? CopyKind.Patch : StoreCopy.KindOf(space);
        var print = KeyPrint.Of(kind == CopyKind.Patch ? PageKeys.OwnerOf(StoreKey.OfStored(key.ToArray())).Span : key);
        int bytes = RecordTypes.IsRemoval(record.Type) ? 0 : reader.BytesOf(record).Length;
        return new CopyEntry(print, file, record.At.Offset, bytes, StableHash.Of(content), kind, key[1..].StartsWith("strong:"u8))
        {
            IsAltered = IsAltered(record.Type, key, content),
        };
    }

    private bool IsAltered(RecordType type, ReadOnlySpan<byte> key, ReadOnlySpan<byte> content)
    {
        if (decryptor is null || !RecordTypes.IsEncrypted(type))
            return false;
        Memory<byte> copy = content.ToArray();
        return !decryptor.TryDecrypt(type, key, ref copy);
    }
}
