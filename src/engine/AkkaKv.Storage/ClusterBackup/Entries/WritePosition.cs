using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Entries;

/// <summary>How far an import or a restore is. Its text is the argument of <c>--resume</c>.</summary>
/// <param name="Keys">The entries that are done, including those that failed.</param>
/// <param name="Checksum">That of <see cref="EntryChecksum"/> after these entries.</param>
internal sealed record WritePosition(long Keys, long Failed, string Checksum)
{
    /// <exception cref="BackupException">The text is not a position.</exception>
    public static WritePosition Parse(string text) =>
        text.Split('-') is [var keys, var failed, var checksum] && CountOf(keys) is > 0 and long done && CountOf(failed) is long refused
            ? new WritePosition(done, refused, checksum)
            : throw new BackupException($"--resume must be a position that the interrupted command printed; found '{text}'");

    public override string ToString() => $"{Keys}-{Failed}-{Checksum}";

    private static long? CountOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long count) ? count : null;
}

/// <summary>Identifies a cluster and the entries that it was given, so that a resumed command leaves out only those.</summary>
internal sealed class EntryChecksum : IDisposable
{
    private const int ShownBytes = 6;
    private const int PendingBytesMax = 16 << 10;

    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    // Each call of the hash leaves the runtime, which costs more than hashing a field.
    private readonly ArrayBufferWriter<byte> _pending = new();
    private long _keys;

    public EntryChecksum(string clusterId) => Append(Encoding.UTF8.GetBytes(clusterId));

    public WritePosition PositionWith(long failed)
    {
        Flush();
        return new(_keys, failed, Convert.ToHexStringLower(_hash.GetCurrentHash(), 0, ShownBytes));
    }

    public void Add(KeyValues entry)
    {
        _keys++;
        Append(Encoding.UTF8.GetBytes($"{entry.Values.Count} {entry.Key.Bucket}"));
        Append(entry.Key.Name.Span);
        foreach (PutRequest value in entry.Values)
        {
            Append(Encoding.UTF8.GetBytes($"{value.ExpiresAt?.UtcTicks} {value.ContentType}"));
            Append(value.Value.Span);
        }
    }

    public void Dispose() => _hash.Dispose();

    private void Append(ReadOnlySpan<byte> field)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, field.Length);
        _pending.Write<byte>(length);
        _pending.Write(field);
        if (_pending.WrittenCount > PendingBytesMax)
            Flush();
    }

    private void Flush()
    {
        _hash.AppendData(_pending.WrittenSpan);
        _pending.ResetWrittenCount();
    }
}
