using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>Writes the indexes that sealed and compacted files do not have yet.</summary>
/// <param name="hasSpace">Whether the disk has space for another index, beside what the log and its compaction need.</param>
internal sealed class MissingIndexes(
    CompactionScope scope, Func<bool> hasSpace, Action<LogFile> began, Action<LogFile> foundDamage)
{
    // Files that are damaged or were written by an older release.
    private readonly HashSet<uint> _impossible = [];

    /// <summary>Indexes are still missing, for example because the disk is nearly full.</summary>
    public bool HasFailed { get; private set; }

    public IEnumerable<CompactionStep> Write(IEnumerable<LogFile> files)
    {
        HasFailed = false;
        foreach (LogFile file in files.Where(file => file.IndexBytes == 0 && !_impossible.Contains(file.Name.Id)))
        {
            using IndexFileWriter? writer = TryBegin(file);
            while (writer is not null && TryContinue(writer, file, out long bytes))
            {
                yield return new CompactionStep(OnLoops: (_, index) => writer.Describe(index));
                yield return new CompactionStep(Bytes: bytes);
            }

            if (HasFailed)
                yield break;
        }
    }

    private IndexFileWriter? TryBegin(LogFile file)
    {
        HasFailed = !hasSpace();
        if (HasFailed)
            return null;
        try
        {
            began(file);
            return new IndexFileWriter(scope, file);
        }
        catch (IOException)
        {
            HasFailed = true;
            return null;
        }
    }

    // A missing index costs only time at the next open, so a failure affects neither the store nor the compaction.
    private bool TryContinue(IndexFileWriter writer, LogFile file, out long bytes)
    {
        bytes = 0;
        try
        {
            bool isRead = !writer.Next(out bytes);
            file.IndexBytes = !isRead || writer.Complete() ? writer.Bytes : 0;
            if (!isRead)
                return true;
        }
        catch (IOException)
        {
            file.IndexBytes = 0;
            HasFailed = true;
            return false;
        }

        if (writer.DamagedAt is not null)
            foundDamage(file);
        if (file.IndexBytes == 0)
            _impossible.Add(file.Name.Id);
        return false;
    }
}
