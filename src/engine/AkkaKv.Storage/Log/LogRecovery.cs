using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>The position at which the log continues after recovery.</summary>
internal sealed record LogTail(
    IStoreFile File,
    SegmentHeader Header,
    LogPosition Position,
    (IStoreFile File, SegmentHeader Header)? Prepared,
    long CutBytes)
{
    /// <summary>The digest of the records of the active segment.</summary>
    public required uint Digest { get; init; }
}

/// <summary>
/// Receives each valid record, in the order of the log. An object or a hint that comes from an index has no content: only its key, its
/// position and its length count.
/// </summary>
internal delegate void RecordSink(LogPosition at, in RecordView record);

/// <summary>Reads the whole log, tells a torn tail from corruption, and leaves a log that can be appended to.</summary>
/// <remarks>
/// An invalid record at position X has one of two causes: power failed during its write, or the disk lost durable data. A
/// torn tail is normal and is cut. Corruption must never be cut silently, because acknowledged records may follow it. The
/// floor in each record tells them apart: everything before the floor was durable when the record was written.
/// 1. A disk may persist unsynced writes in any order, so valid records after X prove nothing by themselves: they may be
///    later parts of the torn batch.
/// 2. A valid record after X with a floor greater than X proves that X had been synced. Then X is corrupt.
/// 3. Without such a record, no append is known to have followed a sync of X. Then X is the torn tail, and everything from X
///    on is cut: none of it was acknowledged under durability Always.
/// 4. The file "synced" has a position before which everything was durable. A log that ends before it has lost records.
/// Limit: damage to the last synced batches looks like a torn tail until another record follows and the file "synced" is
/// written: about a second.
/// The search after X tries every aligned offset. Bytes in a value that look like a record fail the CRC, which is seeded
/// with the store id and the record's own position.
/// Before the store serves anything, the log above the last floor is rewritten and synced: after a failed sync the system
/// may hold pages in memory as if they were on disk, serve them, and lose them later. The rewritten part may begin in the
/// sealed segment before the last one.
/// A file with a valid index is not read. Damage in it is found when a record is read or compacted.
/// </remarks>
/// <param name="progress">Called before each file with the number of files read so far, and of all.</param>
internal sealed class LogRecovery(IStoreDisk disk, ulong storeId, SegmentTable segments, RecordSink sink, Action<int, int> progress)
    : IDisposable
{
    private const int PieceBytes = 1 << 20;

    // The errors of a bad sector: EIO and ERROR_CRC.
    private const int InputOutputError = 5;
    private const int WindowsChecksumError = unchecked((int)0x80070017);

    private readonly uint _seed = RecordFormat.StoreSeed(storeId);
    private readonly IndexReader _indexes = new(disk, storeId);

    // The content of the file that is being read.
    private NativeArray<byte> _image = new(0);
    private LogPosition _floor;
    private uint _digest;

    /// <summary>The bytes of a leftover file that are freed at once.</summary>
    public required long FreedSliceBytes { get; init; }

    /// <exception cref="StoreOpenException">The log is corrupt, incomplete, or newer than this program.</exception>
    public LogTail Run()
    {
        LogLayout layout = LogLayout.Of(disk);
        LogFile? before = null;
        for (int i = 0; i < layout.Files.Count; i++)
        {
            progress(i, layout.Files.Count);
            if (ReplayOrLoad(layout.Files[i], out LogFile file) is { } floor)
            {
                (_floor, before) = (floor, file);
                continue;
            }

            (LogPosition end, bool isSealed) = Walk(file);
            if (file.Name.IsCompacted)
                RequireWhole(file, end);
            if (file.Name.IsCompacted || isSealed)
            {
                before = file;
                continue;
            }

            RequireTorn(end, _image.Span[..(int)file.Bytes]);
            RequireSynced(end);
            (IStoreFile File, SegmentHeader Header)? prepared = Successor([.. layout.Files.Skip(i + 1)], end);
            RemoveLeftovers(layout);
            // A compacted file was durable before it got its name.
            if (before is { Name.IsCompacted: false } && _floor.Segment < file.Name.Id)
                SettleSealed(before.Content);
            long cut = Settle(file.Content, end, (int)file.Bytes);
            return new LogTail(file.Content, file.Header, end, prepared, cut) { Digest = _digest };
        }

        throw StoreErrors.Corrupt(
            PathOf(LogFileName.Segment(layout.Files[^1].Last + 1)),
            0,
            "the file is missing, but the previous segment is sealed, so this one must exist");
    }

    public void Dispose() => _image.Dispose();

    // Runs only once the log is known to be complete: a failed open changes nothing.
    private void RemoveLeftovers(LogLayout layout)
    {
        HashSet<string> indexes = [.. layout.Files.Select(IndexHeader.FileNameOf)];
        // The trash goes first, because the next file would replace it and so free it at once.
        foreach (string name in disk.List().OrderBy(static name => name != SlicedDeletion.TrashName))
        {
            bool isLostIndex = name.EndsWith(IndexHeader.Extension, StringComparison.Ordinal) && !indexes.Contains(name);
            // The store's names have one dot. The node may be writing a file such as "access.json.new" right now.
            bool isUnfinished = name.EndsWith(SegmentHeader.UnfinishedExtension, StringComparison.Ordinal) && name.AsSpan().Count('.') == 1;
            if (isLostIndex || isUnfinished)
                SlicedDeletion.Run(disk, name, FreedSliceBytes);
        }

        if (layout.Replaced.Count == 0)
            return;
        // The process that compacted may have ended before the new name was durable.
        disk.SyncDirectory();
        foreach (LogFileName name in layout.Replaced)
            SlicedDeletion.Run(disk, name.ToString(), FreedSliceBytes);
    }

    /// <returns>The floor when the file was replayed from its index; null when its content was loaded instead.</returns>
    private LogPosition? ReplayOrLoad(LogFileName name, out LogFile file)
    {
        try
        {
            file = LogFile.Open(disk, name, storeId);
            segments.Add(file);
            if (_indexes.TryReplay(file, sink, out LogPosition floor))
                return floor;
            Load(file);
            return null;
        }
        catch (IOException failure) when (failure.HResult is InputOutputError or WindowsChecksumError)
        {
            throw StoreErrors.Corrupt(PathOf(name), 0, $"the disk cannot read the file ({failure.Message})");
        }
    }

    private void Load(LogFile file)
    {
        int length = checked((int)file.Bytes);
        if (_image.Span.Length < length)
        {
            _image.Dispose();
            _image = new NativeArray<byte>(length);
        }

        int read = file.Content.ReadAt(0, _image.Span[..length]);
        _image.Span[read..length].Clear();
    }

    // Passes every record to the sink, up to the seal, the end of the file or the first invalid record.
    private (LogPosition End, bool Sealed) Walk(LogFile file)
    {
        var at = new LogPosition(file.Name.Id, SegmentHeader.Bytes);
        int length = (int)file.Bytes;
        _digest = RecordFormat.EmptyDigest;
        while (RecordFormat.TryRead(_image.Span[(int)at.Offset..length], _seed, at, out RecordView record))
        {
            if (record.Type > RecordTypes.Newest)
                throw StoreErrors.NewerRecord(PathOf(file.Name), at.Offset, (byte)record.Type);
            _floor = record.Floor;
            sink(at, record);
            _digest = RecordFormat.Digest(_digest, _image.Span[(int)at.Offset..]);
            at = at with { Offset = at.Offset + (uint)record.Bytes };
            if (record.Type == RecordType.Sealed)
                return (at, true);
        }

        return (at, false);
    }

    private void RequireWhole(LogFile file, LogPosition end)
    {
        if (end.Offset != file.Bytes)
            throw StoreErrors.Corrupt(
                PathOf(file.Name), end.Offset, "the record is invalid, and a compacted file is complete before it gets its name");
    }

    // Rule 2: searches for proof that the end of the valid records was once durable.
    private void RequireTorn(LogPosition end, ReadOnlySpan<byte> image)
    {
        for (uint offset = end.Offset; offset < image.Length; offset += RecordFormat.Alignment)
        {
            ReadOnlySpan<byte> rest = image[(int)offset..];
            int zeros = rest.IndexOfAnyExcept((byte)0);
            if (zeros < 0)
                return;
            // The type is the eleventh byte of a record, so the record that contains the first non-zero byte starts at
            // most that far before it.
            offset += (uint)Math.Max(0, (zeros & -RecordFormat.Alignment) - 8);
            LogPosition at = end with { Offset = offset };
            if (RecordFormat.TryRead(image[(int)offset..], _seed, at, out RecordView record) && record.Floor > end)
                throw StoreErrors.Corrupt(
                    PathOf(LogFileName.Segment(end.Segment)),
                    end.Offset,
                    "the record is invalid although it was synced: " +
                    $"the valid record at offset {offset} states that everything before {record.Floor} was durable");
        }
    }

    // Rule 4: zeros, or an older copy of the file, in the place of the newest records leave no other trace.
    private void RequireSynced(LogPosition end)
    {
        LogPosition synced = SyncedMark.Read(disk, storeId);
        if (synced > end)
            throw StoreErrors.Corrupt(
                PathOf(LogFileName.Segment(end.Segment)),
                end.Offset,
                $"the log ends there, but the file {SyncedMark.FileName} states that everything before {synced} was durable");
    }

    // Rewrites the log above the last floor and zeros the rest of the segment: otherwise a leftover record could become
    // valid again when new records end exactly where it starts.
    private long Settle(IStoreFile file, LogPosition end, int length)
    {
        int from = _floor.Segment == end.Segment ? (int)_floor.Offset : SegmentHeader.Bytes;
        int last = _image.Span[(int)end.Offset..length].LastIndexOfAnyExcept((byte)0);
        int cut = last + 1;
        _image.Span.Slice((int)end.Offset, cut).Clear();
        if ((int)end.Offset + cut > from)
            file.WriteAt(from, _image.Span[from..((int)end.Offset + cut)]);
        // Sync even when nothing was cut: the last write of a killed process may be only in the system's memory.
        file.Sync();
        return cut;
    }

    // Nothing in the next segment proves yet that the sync of the seal succeeded. Without this step:
    // 1. the sync of a roll fails, or the process is killed before it;
    // 2. the store is reopened, sees the seal in the system's memory, and continues in the next segment;
    // 3. a power failure loses the seal and the records before it.
    private void SettleSealed(IStoreFile file)
    {
        var bytes = new byte[checked((int)(file.Length - _floor.Offset))];
        int read = file.ReadAt(_floor.Offset, bytes);
        file.WriteAt(_floor.Offset, bytes.AsSpan(0, read));
        file.Sync();
    }

    // At most one segment may follow an unsealed one: the prepared segment, which is empty.
    private (IStoreFile File, SegmentHeader Header)? Successor(LogFileName[] following, LogPosition end)
    {
        if (following.Length == 0)
            return null;
        IStoreFile file = disk.Open(following[0].ToString());
        var piece = new byte[PieceBytes];
        int read = file.ReadAt(0, piece);
        SegmentHeader header = SegmentHeader.Read(piece.AsSpan(0, read), file.Length, disk, following[0], storeId);
        piece.AsSpan(0, SegmentHeader.Bytes).Clear();
        bool empty = following.Length == 1 && !following[0].IsCompacted;
        for (long offset = 0; empty && read > 0; read = file.ReadAt(offset, piece))
        {
            empty = piece.AsSpan(0, read).IndexOfAnyExcept((byte)0) < 0;
            offset += read;
        }

        if (empty)
            return (file, header);
        file.Dispose();
        throw StoreErrors.Corrupt(
            PathOf(LogFileName.Segment(end.Segment)),
            end.Offset,
            $"the log ends there without a seal, but {following[0]} holds data; " +
            "data is written to it only after this segment was sealed and synced");
    }

    private string PathOf(LogFileName file) => Path.Combine(disk.Directory, file.ToString());
}
