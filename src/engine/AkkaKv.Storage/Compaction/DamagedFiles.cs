using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Compaction;

/// <summary>The files in which a read, a compaction or a scrub has found damage. Safe to use from any thread.</summary>
/// <param name="report">Receives each damaged place once.</param>
internal sealed class DamagedFiles(string directory, SegmentTable segments, Action<string>? report)
{
    // A failing disk may damage thousands of records. The first ones are enough to find it.
    private const int ReportsMax = 64;

    private readonly Lock _gate = new();
    private readonly HashSet<uint> _files = [];
    private readonly HashSet<LogPosition> _reported = [];

    /// <summary>The damaged files that are still part of the log, oldest first.</summary>
    public IReadOnlyList<LogFile> Files
    {
        get
        {
            lock (_gate)
                return _files.Count == 0 ? [] : [.. segments.Files.Where(file => _files.Contains(file.Name.Id))];
        }
    }

    public void Add(LogFile file)
    {
        lock (_gate)
            _files.Add(file.Name.Id);
    }

    /// <summary>Adds the file of a damaged place, and reports the place.</summary>
    /// <param name="key">The key whose newest record is there; null when there is none.</param>
    public void Add(LogPosition at, StoreKey? key)
    {
        lock (_gate)
        {
            _files.Add(at.Segment);
            if (_reported.Count == ReportsMax || !_reported.Add(at))
                return;
        }

        report?.Invoke(key is null ? PlaceOf(at) : $"{PlaceOf(at)}, key hash {key.Hash:x16}");
    }

    /// <summary>The file was replaced, or a fault of the disk has passed.</summary>
    public void Remove(LogFile file)
    {
        lock (_gate)
        {
            _files.Remove(file.Name.Id);
            _reported.RemoveWhere(at => at.Segment == file.Name.Id);
        }
    }

    public string PlaceOf(LogPosition at) => $"{Path.Combine(directory, segments.NameOf(at))}, offset {at.Offset}";
}
