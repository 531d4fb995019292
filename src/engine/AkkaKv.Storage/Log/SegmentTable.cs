using System.Collections.Concurrent;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage.Log;

/// <summary>
/// The open files of the log. The writer adds segments, the compaction replaces them, every loop reads. A loop learns of a position only
/// after the file was added, and no loop knows a position in a file that was removed.
/// </summary>
internal sealed class SegmentTable : IDisposable
{
    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<uint, LogFile> _byId = new();
    private volatile LogFile[] _files = [];
    private long _largestFileBytes;

    /// <summary>The files that make up the log, in its order.</summary>
    public IReadOnlyList<LogFile> Files => _files;

    public long LargestFileBytes => Volatile.Read(ref _largestFileBytes);

    /// <summary>Adds the file that continues the log.</summary>
    public void Add(LogFile file)
    {
        lock (_gate)
        {
            uint expected = _files.Length == 0 ? 1 : _files[^1].Name.Last + 1;
            Invariant.Require(file.Name.First == expected, "files are added in order", file.Name);
            _byId[file.Name.Id] = file;
            _files = [.. _files, file];
            Volatile.Write(ref _largestFileBytes, Math.Max(_largestFileBytes, file.Bytes));
        }
    }

    /// <summary>Puts a compacted file in the place of those that it covers, which stay readable until <see cref="Remove"/>.</summary>
    /// <returns>The replaced files.</returns>
    public IReadOnlyList<LogFile> Replace(LogFile compacted)
    {
        lock (_gate)
        {
            LogFile[] replaced = [.. _files.Where(file => compacted.Name.Covers(file.Name))];
            int first = Array.IndexOf(_files, replaced[0]);
            _byId[compacted.Name.Id] = compacted;
            _files = [.. _files[..first], compacted, .. _files[(first + replaced.Length)..]];
            Volatile.Write(ref _largestFileBytes, _files.Max(static file => file.Bytes));
            return replaced;
        }
    }

    /// <summary>The files of the log, which stay open until the caller has released each.</summary>
    public IReadOnlyList<LogFile> Hold()
    {
        lock (_gate)
        {
            Array.ForEach(_files, static file => file.Hold());
            return _files;
        }
    }

    /// <summary>Closes a replaced file, unless a checkpoint holds it.</summary>
    public void Remove(LogFile replaced)
    {
        _byId.TryRemove(replaced.Name.Id, out _);
        replaced.Release();
    }

    /// <summary>The name of the file that a position refers to.</summary>
    public string NameOf(LogPosition at) => _byId.TryGetValue(at.Segment, out LogFile? file) ? file.Name.ToString() : at.ToString();

    /// <summary>Reads a record's bytes.</summary>
    /// <returns>False when the file ends before the record does, or is not part of the log.</returns>
    public bool TryRead(LogPosition at, Span<byte> record) =>
        _byId.TryGetValue(at.Segment, out LogFile? file) && file.Content.ReadAt(at.Offset, record) == record.Length;

    /// <summary>As <see cref="TryRead"/>; null when the record is not in the page cache.</summary>
    public bool? TryReadCached(LogPosition at, Span<byte> record) => !_byId.TryGetValue(at.Segment, out LogFile? file) ? false
        : file.Content.ReadCached(at.Offset, record) is { } read ? read == record.Length : null;

    public void Dispose()
    {
        foreach (LogFile file in _byId.Values)
            file.Content.Dispose();
    }
}
