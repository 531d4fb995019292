using System.Text;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>Replaces a run of adjacent files by one that covers the same segment numbers and holds only what recovery needs.</summary>
/// <remarks>
/// The order of a key's records never changes: the copy takes the place of the run in the log. A crash between any two steps leaves the
/// old files, the new one, or both, and both say the same:
/// 1. Copy the needed records to a file with another name, and sync it.
/// 2. Sync the log. A record was left out because of a newer one, which must survive where this one does not.
/// 3. Give the file its name. From here on recovery reads it instead of the old files.
/// 4. Point the indexes at the copies. Reads use the old files until then.
/// 5. Delete the old files.
/// </remarks>
/// <param name="salvage">The damage to leave out of a run of one file; null when no damage is known.</param>
/// <param name="lastSealed">The loops were sent all completions of the segments up to this one.</param>
internal sealed class RunRewrite(
    CompactionScope scope, IReadOnlyList<LogFile> run, Salvage? salvage, uint lastSealed, RunEncryption encryption)
{
    private const long SlicesFreedAtOnceMax = 8;

    // Each slice may wait for the sync of a commit, so an urgent one must be larger than the commits of fast clients.
    private const long BytesFreedPerByteWritten = 8;

    /// <summary>The disk space that is free again at the end: that of the new file, and later that of the old ones.</summary>
    public long TemporaryBytes { get; private set; }

    /// <summary>The file that replaced the run; null until it has its name.</summary>
    public LogFile? Result { get; private set; }

    /// <summary>The new file may have its name: the old files must not be compacted again before the store is reopened.</summary>
    public bool IsPublishing { get; private set; }

    /// <summary>The files that were replaced.</summary>
    public IReadOnlyList<LogFile> Replaced { get; private set; } = [];

    /// <summary>The position of an unexpected invalid record. Nothing was changed, unless it is in <see cref="Result"/>.</summary>
    public LogPosition? Damage { get; private set; }

    public IEnumerable<CompactionStep> Steps()
    {
        uint number = 1 + scope.Segments.Files.Max(file => file.Name.IsCompacted ? file.Name.CompactedNumber : 0);
        using var target = new CompactedFile(scope, number);
        var needed = new NeededRecords(scope, target, encryption.Reencryption);
        LogFile[] older = [.. scope.Segments.Files.TakeWhile(file => file != run[0])];
        LogFile[] searched = salvage is null ? [] : older;
        foreach (CompactionStep step in searched.SelectMany(file => Copy(file, target, needed.MarkRemoved, needed.RepeatRemovals)))
            yield return step;
        uint last = 0;
        // Kept removals may fill the file before the run ends.
        foreach (LogFile file in run.TakeWhile(file => last == 0 || target.Bytes < scope.SegmentBytes))
        {
            needed.KeepsRemovals = Array.Exists(older, other => other.CleanThrough < file.Name.Last);
            foreach (CompactionStep step in Copy(file, target, needed.Mark, needed.Copy))
                yield return step;
            last = file.Name.Last;
        }

        if (Damage is not null)
            yield break;
        if (salvage is not null)
            needed.Restore(salvage);
        needed.CopyRest();
        LogFile complete = target.Complete(run[0].Name.First, last, needed.RemovalBytes, encryption.KeyId);
        TemporaryBytes = target.WrittenBytes;
        complete.CleanThrough = lastSealed;
        yield return new CompactionStep(SyncsLog: true);

        IsPublishing = true;
        target.Publish(complete);
        Result = complete;
        Replaced = scope.Segments.Replace(complete);
        TemporaryBytes = Replaced.Sum(file => file.BytesWithIndex);
        foreach (CompactionStep step in MoveIndexes(complete))
            yield return step;
        if (Damage is not null)
            yield break;
        // From here on a failure leaves files that the next open deletes.
        IsPublishing = false;
        foreach (CompactionStep step in DeleteReplaced())
            yield return step;
    }

    // Closing a file frees its last slice, so each is closed before the next is deleted.
    private IEnumerable<CompactionStep> DeleteReplaced()
    {
        var open = new Queue<LogFile>(Replaced);
        try
        {
            while (open.TryPeek(out LogFile? file))
            {
                foreach (CompactionStep step in Delete(file))
                    yield return step;
                scope.Segments.Remove(open.Dequeue());
            }
        }
        finally
        {
            TemporaryBytes = 0;
            foreach (LogFile file in open)
                scope.Segments.Remove(file);
        }
    }

    private IEnumerable<CompactionStep> Delete(LogFile file)
    {
        foreach (CompactionStep step in file.IndexBytes > 0 ? Free(IndexHeader.FileNameOf(file.Name), file.IndexBytes) : [])
            yield return step;
        if (file.IsHeld)
        {
            file.DeleteHeld(scope.Disk, scope.FreedSliceBytes);
            yield break;
        }

        foreach (CompactionStep step in Free(file.Name.ToString(), file.Bytes))
            yield return step;
    }

    private IEnumerable<CompactionStep> Free(string name, long length)
    {
        long temporaryAfter = TemporaryBytes - length;
        (long written, long wantedBytes, long began) = (scope.BytesWritten(), 0, 0);
        foreach (long sliceBytes in SlicedDeletion.Steps(scope.Disk, name, length, scope.FreedSliceBytes, BeginSlice))
        {
            TemporaryBytes -= sliceBytes;
            // Freeing costs the disk time too: 22 MB within 100 ms have delayed a sync by 80 ms. Unless the clients are faster than
            // the usual slices, commits get as much time as the slice took.
            TimeSpan pause = wantedBytes > scope.FreedSliceBytes ? TimeSpan.Zero : scope.Time.GetElapsedTime(began);
            yield return new CompactionStep(Bytes: sliceBytes / 2, PauseMin: pause);
        }

        TemporaryBytes = temporaryAfter;

        long BeginSlice()
        {
            (long before, written, began) = (written, scope.BytesWritten(), scope.Time.GetTimestamp());
            // A large commit may outlast several slices, so their size falls slowly.
            wantedBytes = scope.IsUrgent() ? Math.Max(BytesFreedPerByteWritten * (written - before), wantedBytes / 2) : 0;
            return Math.Min(wantedBytes, SlicesFreedAtOnceMax * scope.FreedSliceBytes);
        }
    }

    private IEnumerable<CompactionStep> Copy(
        LogFile file, CompactedFile target, Action<RecordReader, int, LoopIndex> mark, Action<RecordReader> copy)
    {
        var piece = new RecordReader(scope, file) { RecordsMax = scope.LookupsMax };
        while (Damage is null && Next(piece, file))
        {
            yield return new CompactionStep(OnLoops: (loop, index) => mark(piece, loop, index));
            long before = target.Bytes;
            copy(piece);
            TemporaryBytes = target.WrittenBytes;
            yield return new CompactionStep(Bytes: piece.Bytes + target.Bytes - before);
        }
    }

    // Skips the damage that is known to hold no key's newest record, and stops at any other.
    private bool Next(RecordReader piece, LogFile file)
    {
        while (!piece.Next())
        {
            if (piece.DamagedAt is not { } offset)
                return false;
            var at = new LogPosition(file.Name.Id, offset);
            if (salvage?.Check.RangeOf(at) is not { } known)
            {
                Damage = at;
                return false;
            }

            piece.ContinueAt(known.End);
        }

        return true;
    }

    private IEnumerable<CompactionStep> MoveIndexes(LogFile complete)
    {
        HashSet<uint> from = [.. Replaced.Select(file => file.Name.Id)];
        var piece = new RecordReader(scope, complete) { RecordsMax = scope.LookupsMax };
        while (piece.Next())
        {
            MoveFacts(piece, from);
            yield return new CompactionStep(OnLoops: (loop, index) => Move(piece, from, loop, index));
            yield return new CompactionStep(Bytes: piece.Bytes);
        }

        if (piece.DamagedAt is { } offset)
            Damage = new LogPosition(complete.Name.Id, offset);
    }

    private void MoveFacts(RecordReader piece, HashSet<uint> from)
    {
        foreach (ref readonly FoundRecord record in piece.Records)
        {
            if (record.Type == RecordType.Fact)
                scope.Facts.Move(Encoding.ASCII.GetString(piece.KeyOf(record)), from, record.At);
        }
    }

    private void Move(RecordReader piece, HashSet<uint> from, int loop, LoopIndex index)
    {
        foreach (ref readonly FoundRecord record in piece.Records)
        {
            if (!RecordTypes.IsPut(record.Type) || scope.LoopOfHash(record.Hash) != loop)
                continue;
            KeyIndex keys = index.Of(NeededRecords.SpaceOf(record.Type)!.Value);
            keys.Move(piece.KeyOf(record), record.Hash, from, record.At, piece.BytesOf(record).Length);
        }
    }
}
