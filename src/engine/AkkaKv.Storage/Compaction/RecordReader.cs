using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>A record in the buffer of a <see cref="RecordReader"/>.</summary>
/// <param name="Start">Where it begins in the buffer.</param>
/// <param name="Hash">Of its key.</param>
internal record struct FoundRecord(RecordType Type, LogPosition At, int Start, int KeyBytes, int ObjectBytes, ulong Hash)
{
    /// <summary>Whether recovery still needs the record. Set by the loop that owns the key.</summary>
    public bool IsNeeded { get; set; }

    /// <summary>For an index file. Set by the loop that owns the key.</summary>
    public IndexState State { get; set; }
}

/// <summary>
/// Reads the records of a sealed or compacted file, one piece after the other. A piece is valid until any reader of the scope reads
/// another one; several threads may read it.
/// </summary>
internal sealed class RecordReader(ulong storeId, byte[] pieceBuffer, LogFile file)
{
    // The unit in which the system fails to read a file.
    private const int PageBytes = 4096;

    private readonly List<FoundRecord> _records = [];
    private readonly uint _seed = RecordFormat.StoreSeed(storeId);
    private byte[] _buffer = pieceBuffer;
    private uint _offset = SegmentHeader.Bytes;
    private bool _isAtEnd;
    private bool _wasCut;

    public RecordReader(CompactionScope scope, LogFile file)
        : this(scope.StoreId, scope.ReadBuffer, file)
    {
    }

    /// <summary>The offset at which the records end, unless a seal comes first.</summary>
    public long End { get; init; } = file.Bytes;

    /// <summary>Returns the most records of the next piece; null for as many as fit.</summary>
    public Func<int>? RecordsMax { get; init; }

    /// <summary>The records of the piece, in the order of the log.</summary>
    public Span<FoundRecord> Records => CollectionsMarshal.AsSpan(_records);

    /// <summary>The bytes of the piece.</summary>
    public long Bytes { get; private set; }

    /// <summary>The offset of a record that is invalid; null while there is none.</summary>
    public uint? DamagedAt { get; private set; }

    public ReadOnlySpan<byte> KeyOf(in FoundRecord record) => _buffer.AsSpan(record.Start + RecordFormat.HeaderBytes, record.KeyBytes);

    public ReadOnlySpan<byte> ObjectOf(in FoundRecord record) =>
        _buffer.AsSpan(record.Start + RecordFormat.HeaderBytes + record.KeyBytes, record.ObjectBytes);

    /// <summary>The record as it is in the file, padding included.</summary>
    public ReadOnlySpan<byte> BytesOf(in FoundRecord record) =>
        _buffer.AsSpan(record.Start, RecordFormat.SizeOf(record.KeyBytes, record.ObjectBytes));

    /// <summary>Reads the next piece: at least one record, and as many as fit.</summary>
    /// <returns>False at the end of the file, or where a record is damaged.</returns>
    public bool Next()
    {
        _records.Clear();
        while (_records.Count == 0 && !_isAtEnd && DamagedAt is null)
            ReadPiece();
        return _records.Count > 0;
    }

    /// <summary>Whether the file still has the header and the length with which it was opened.</summary>
    public bool HasValidHeader()
    {
        Span<byte> header = stackalloc byte[SegmentHeader.Bytes];
        return header[..Read(0, header)].SequenceEqual(file.Header.ToBytes()) && file.Content.Length == file.Bytes;
    }

    /// <summary>The offset of the first valid record after a damaged one; <see cref="End"/> when there is none.</summary>
    public uint FindRecordAfter(uint damaged)
    {
        var window = new byte[16 * PageBytes];
        uint offset = damaged + RecordFormat.Alignment;
        for (int read; (read = Read(offset, window)) >= RecordFormat.EmptyRecordBytes;)
        {
            for (uint first = offset; offset - first + RecordFormat.EmptyRecordBytes <= read; offset += RecordFormat.Alignment)
            {
                if (IsRecord(window.AsSpan((int)(offset - first)), new LogPosition(file.Name.Id, offset)))
                    return offset;
            }
        }

        return (uint)End;
    }

    /// <summary>Continues after damage.</summary>
    public void ContinueAt(uint offset) => (_offset, DamagedAt) = (offset, null);

    private bool IsRecord(ReadOnlySpan<byte> header, LogPosition at)
    {
        if (!RecordFormat.TryMeasure(header, at, out int size) || at.Offset + size > End)
            return false;
        if (size > _buffer.Length)
            _buffer = new byte[size];
        return RecordFormat.TryRead(_buffer.AsSpan(0, Read(at.Offset, _buffer.AsSpan(0, size))), _seed, at, out _);
    }

    // A page that cannot be read is filled with ones, which are invalid as a header and as padding: only its own records count as damaged.
    private int Read(long offset, Span<byte> buffer)
    {
        buffer = buffer[..(int)Math.Clamp(End - offset, 0, buffer.Length)];
        try
        {
            return file.Content.ReadAt(offset, buffer);
        }
        catch (IOException)
        {
            long middle = (offset + (buffer.Length / 2)) / PageBytes * PageBytes;
            int half = (int)((middle > offset ? middle : middle + PageBytes) - offset);
            if (half < buffer.Length)
                return Read(offset, buffer[..half]) + Read(offset + half, buffer[half..]);
            buffer.Fill(byte.MaxValue);
            return buffer.Length;
        }
    }

    private void ReadPiece()
    {
        // After a piece with many small records, the next one probably needs no more of the buffer.
        bool isPartial = _wasCut && 2 * Bytes < _buffer.Length;
        int read = Read(_offset, isPartial ? _buffer.AsSpan(0, 2 * (int)Bytes) : _buffer);
        (int start, int recordsMax) = (0, RecordsMax?.Invoke() ?? int.MaxValue);
        while (!_isAtEnd && _records.Count < recordsMax && TryRead(start, read, out int bytes))
            start += bytes;
        (Bytes, _wasCut) = (start, _records.Count == recordsMax);
        _offset += (uint)start;
        _isAtEnd |= _offset == End;
        if (start == 0 && !_isAtEnd && !isPartial && !TryEnlarge(read))
            DamagedAt = _offset;
    }

    private bool TryRead(int start, int end, out int bytes)
    {
        var at = new LogPosition(file.Name.Id, _offset + (uint)start);
        bool isValid = RecordFormat.TryRead(_buffer.AsSpan(start, end - start), _seed, at, out RecordView record);
        bytes = record.Bytes;
        if (!isValid)
            return false;
        _isAtEnd = record.Type == RecordType.Sealed;
        _records.Add(new FoundRecord(record.Type, at, start, record.Key.Length, record.Object.Length, StoreKey.HashOf(record.Key)));
        return true;
    }

    // A record may be longer than a piece.
    private bool TryEnlarge(int read)
    {
        bool hasHeader = RecordFormat.TryMeasure(_buffer.AsSpan(0, read), new LogPosition(file.Name.Id, _offset), out int size);
        if (!hasHeader || size <= _buffer.Length || _offset + size > End)
            return false;
        _buffer = new byte[size];
        return true;
    }
}
