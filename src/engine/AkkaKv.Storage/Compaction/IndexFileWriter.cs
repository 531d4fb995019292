using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>
/// Writes the index of a sealed or compacted file, piece by piece. It has another name until it is complete and durable. The name itself is
/// not synced: an index that a power failure removes is written again.
/// </summary>
internal sealed class IndexFileWriter : IDisposable
{
    public const string UnfinishedName = "index" + WholeFile.UnfinishedExtension;

    private readonly IStoreDisk _disk;
    private readonly LogFile _data;
    private readonly RecordReader _records;
    private readonly IStoreFile _file;
    private readonly int _pieceBytes;
    private byte[] _buffer;
    private int _buffered;
    private long _written = IndexHeader.Bytes;
    private uint _checksum = uint.MaxValue;
    private uint _digest = RecordFormat.EmptyDigest;
    private long _end = SegmentHeader.Bytes;
    private bool _isSealed;
    private bool _isComplete;
    private volatile bool _hasBacklog;

    /// <exception cref="IOException">The file cannot be created.</exception>
    public IndexFileWriter(CompactionScope scope, LogFile data)
    {
        (_disk, _data, _pieceBytes) = (scope.Disk, data, scope.PieceBytes);
        _records = new RecordReader(scope, data);
        _buffer = scope.WriteBuffer;
        _disk.DeleteIfExists(UnfinishedName);
        _file = _disk.Create(UnfinishedName);
    }

    /// <summary>The length of the index so far.</summary>
    public long Bytes => _written;

    /// <summary>The offset of an invalid record; null while there is none.</summary>
    public uint? DamagedAt => _records.DamagedAt;

    /// <summary>Writes the entries of the last piece of the data file, and reads the next one.</summary>
    /// <param name="bytes">The bytes read and written.</param>
    /// <returns>False when the data file has been read.</returns>
    /// <exception cref="IOException">The index cannot be written.</exception>
    public bool Next(out long bytes)
    {
        bytes = 0;
        foreach (ref readonly FoundRecord record in _records.Records)
            Append(_hasBacklog && record is { Type: RecordType.Put, State.IsKnown: false } ? Decoded(record) : record);
        if (!_records.Next())
            return false;
        bytes = _records.Bytes;
        if (_buffered >= _pieceBytes)
            bytes += Write();
        return true;
    }

    /// <summary>Notes what a loop knows of the piece's objects, so that counts need no records after an opening. Runs there.</summary>
    /// <remarks>Encrypted records are left out, because the file would show their expiries.</remarks>
    public void Describe(LoopIndex index)
    {
        KeyIndex objects = index.Of(StoreSpace.Objects);
        if (objects.Backlog is { Count: > 0 })
            _hasBacklog = true;
        foreach (ref FoundRecord record in _records.Records)
        {
            if (record.Type == RecordType.Put && objects.NumberOf(_records.KeyOf(record), record.Hash) is >= 0 and var number
                && objects.RecordOf(number).At == record.At && !index.Patches.Has(number)
                && objects.StateOf(number) is { IsKnown: true, PageBytes: 0 } state)
                record.State = state;
        }
    }

    /// <summary>Gives the index its name.</summary>
    /// <returns>
    /// False when the data file cannot have an index: it is damaged, or an older release wrote it without a digest of its records.
    /// </returns>
    /// <exception cref="IOException">The index cannot be written.</exception>
    public bool Complete()
    {
        bool isWhole = _data.Name.IsCompacted ? _end == _data.Bytes && _digest == _data.Header.Digest : _isSealed;
        if (!isWhole)
            return false;
        Write();
        var header = new IndexHeader((uint)_end, _digest, ~_checksum, _written);
        _file.WriteAt(0, header.ToBytes(_data.Header));
        _file.Sync();
        _disk.Rename(UnfinishedName, IndexHeader.FileNameOf(_data.Name));
        _isComplete = true;
        return true;
    }

    /// <summary>Closes the file, and deletes it when it is not complete: on a full disk others need its space.</summary>
    /// <exception cref="IOException">The file cannot be deleted.</exception>
    public void Dispose()
    {
        _file.Dispose();
        if (!_isComplete)
            _disk.Delete(UnfinishedName);
    }

    // That is faster than a lookup in the backlog, and takes no time of a loop.
    private FoundRecord Decoded(in FoundRecord record) =>
        record with { State = IndexStates.OfSmall(_records.KeyOf(record), _records.ObjectOf(record)) };

    private void Append(in FoundRecord record)
    {
        ReadOnlySpan<byte> key = _records.KeyOf(record);
        ReadOnlySpan<byte> value = _records.ObjectOf(record);
        _end += RecordFormat.SizeOf(key.Length, value.Length);
        if (record.Type == RecordType.Sealed)
            _isSealed = IndexReader.IsDigest(value, _digest);
        else
            _digest = RecordFormat.Digest(_digest, _records.BytesOf(record));
        int size = IndexEntryFormat.SizeOf(record.Type, key.Length, value.Length, record.State.Presence);
        if (_buffered + size > _buffer.Length)
            Array.Resize(ref _buffer, Math.Max(_buffered + size, 2 * _buffer.Length));
        IndexEntryFormat.Write(_buffer.AsSpan(_buffered), record.Type, key, value, record.State);
        _buffered += size;
    }

    // Synced piece by piece, like a compacted file: no commit waits for more.
    private long Write()
    {
        int bytes = _buffered;
        _checksum = Crc32C.Continue(_checksum, _buffer.AsSpan(0, bytes));
        _file.WriteAt(_written, _buffer.AsSpan(0, bytes));
        _file.Sync();
        _written += bytes;
        _buffered = 0;
        return bytes;
    }
}
