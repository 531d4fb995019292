using System.Buffers.Binary;
using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Identity;

/// <summary>
/// The file "manifest", which names the owner of the directory. Layout: 8 magic, 4 format version, 4 length, 8 store
/// id, 8 writer id, 8 creation time in Unix milliseconds, then the names of the node and the cluster, each as 2 bytes
/// of length and UTF-8, from version 3 any <see cref="KeyUse"/>, and in the last 4 bytes a CRC-32C of everything before.
/// Later formats keep the places of magic, version, length and CRC.
/// </summary>
internal sealed record Manifest(ulong StoreId, ulong WriterId, long CreatedUnixMillis, string Node, string Cluster)
{
    public const string FileName = "manifest";

    /// <summary>The format of a directory with compacted files.</summary>
    public const uint CompactedVersion = 2;

    /// <summary>The format of an encrypted directory.</summary>
    private const uint EncryptedVersion = 3;

    /// <summary>The format of a directory that earlier releases must refuse, whatever its cluster's format level says.</summary>
    public const uint FencedVersion = 4;

    /// <summary>The format of a directory that has had a record of <see cref="StoreSpace.Entries"/>.</summary>
    public const uint EntriesVersion = 5;

    private const int FixedBytes = 40;
    private const int LengthMax = 1 << 16;

    private static ReadOnlySpan<byte> Magic => "AKVMANIF"u8;

    /// <summary>1 until the first compaction, so that an older program can open the directory until then.</summary>
    public uint FormatVersion { get => Keys is null ? field : Math.Max(field, EncryptedVersion); init; } = 1;

    /// <summary>Null in a directory that was never encrypted.</summary>
    public KeyUse? Keys { get; init; }

    /// <summary>
    /// Replaces the manifest. After a crash the directory holds the complete old or the complete new one.
    /// </summary>
    public void Save(IStoreDisk disk) => WholeFile.Replace(disk, FileName, ToBytes());

    /// <exception cref="StoreOpenException">The manifest is corrupt or has a newer format.</exception>
    public static Manifest Load(IStoreDisk disk)
    {
        using IStoreFile file = disk.Open(FileName);
        var bytes = new byte[Math.Min(file.Length, LengthMax)];
        int read = file.ReadAt(0, bytes);
        return Read(bytes.AsSpan(0, read), Path.Combine(disk.Directory, FileName));
    }

    /// <exception cref="StoreOpenException">The directory belongs to another node or another cluster.</exception>
    public void RequireOwner(string directory, string node, string cluster)
    {
        if (Node != node || Cluster != cluster)
            throw new StoreOpenException(
                $"{directory} must be the data directory of node '{node}' in cluster '{cluster}'; found node '{Node}' in cluster " +
                $"'{Cluster}'. Give this node its own directory, or correct the names in its settings.");
    }

    public byte[] ToBytes()
    {
        byte[] node = Encoding.UTF8.GetBytes(Node);
        byte[] cluster = Encoding.UTF8.GetBytes(Cluster);
        var bytes = new byte[FixedBytes + 2 + node.Length + 2 + cluster.Length + (Keys?.Bytes ?? 0) + 4];
        Magic.CopyTo(bytes);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(8), FormatVersion);
        BinaryPrimitives.WriteInt32LittleEndian(bytes.AsSpan(12), bytes.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(16), StoreId);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(24), WriterId);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(32), CreatedUnixMillis);
        int at = WriteName(bytes, FixedBytes, node);
        at = WriteName(bytes, at, cluster);
        Keys?.Write(bytes.AsSpan(at));
        at += Keys?.Bytes ?? 0;
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(at), Crc32C.Of(bytes.AsSpan(0, at)));
        return bytes;
    }

    private static int WriteName(byte[] bytes, int at, byte[] name)
    {
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(at), checked((ushort)name.Length));
        name.CopyTo(bytes.AsSpan(at + 2));
        return at + 2 + name.Length;
    }

    private static Manifest Read(ReadOnlySpan<byte> bytes, string path)
    {
        // The checksum is checked first, so that a flipped bit in the version is reported as corruption and not as a
        // newer format.
        bool whole = bytes.Length >= FixedBytes + 8 && bytes.StartsWith(Magic)
            && BinaryPrimitives.ReadInt32LittleEndian(bytes[12..]) == bytes.Length
            && BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]) == Crc32C.Of(bytes[..^4]);
        if (!whole)
            throw StoreErrors.Corrupt(path, 0, "the manifest is incomplete or does not match its checksum");
        uint version = BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]);
        if (version > EntriesVersion)
            throw StoreErrors.NewerFormat(path, version, EntriesVersion);
        ReadOnlySpan<byte> names = bytes[FixedBytes..];
        string node = ReadName(ref names);
        string cluster = ReadName(ref names);
        return new Manifest(
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(bytes[24..]),
            BinaryPrimitives.ReadInt64LittleEndian(bytes[32..]),
            node,
            cluster)
        {
            FormatVersion = version,
            Keys = version < EncryptedVersion || (version >= FencedVersion && names.Length == sizeof(uint))
                ? null
                : KeyUse.Read(names[..^4]) ?? throw StoreErrors.Corrupt(path, 0, "the manifest has no valid list of keys"),
        };
    }

    private static string ReadName(ref ReadOnlySpan<byte> names)
    {
        int length = BinaryPrimitives.ReadUInt16LittleEndian(names);
        string name = Encoding.UTF8.GetString(names.Slice(2, length));
        names = names[(2 + length)..];
        return name;
    }
}
