using System.Text;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Plans;
using AkkaKv.Backup.Restores;
using AkkaKv.Cli.Load;
using AkkaKv.Cli.Rdb;

namespace AkkaKv.Cli.Export;

/// <summary>A file of exports, or of snapshots of Redis, as the source of an import.</summary>
/// <param name="rdb">Null for JSON Lines.</param>
internal sealed class ImportSource(FileStream file, RdbImport? rdb, Encoding? encoding, ProgressLine progress, CancellationToken stop)
    : IRestoreSource
{
    // Unlike an export, one snapshot has no key twice.
    private readonly RepeatedKeys? _repeated = rdb is { IsJoined: false } ? null : new(file.Length);
    private ExportReader? _first;

    /// <summary>The first pass has ended without a fault.</summary>
    public bool IsChecked { get; private set; }

    public Func<EntryKey, KeyValues>? Find => null;

    public byte[]? Users => null;

    public IEnumerable<EntryKey>? Repeated => _repeated is null ? [] : (IEnumerable<EntryKey>?)_repeated.Keys;

    public IEnumerable<KeyValues> Fences => _first?.Fences ?? [];

    public IEnumerable<KeyValues> Entries()
    {
        file.Position = 0;
        ExportReader? reader = rdb is null ? new ExportReader(TextSource.Open(file, encoding, stop)) : null;
        _first ??= reader;
        foreach (KeyValues entry in reader?.Entries() ?? rdb!.Entries())
            yield return IsChecked || _repeated is null ? entry : _repeated.Note(entry);
    }

    public SavedState Describe(IReadOnlyDictionary<string, SavedBucket> buckets)
    {
        List<SavedOrigin> origins = _first is { HasLooseLines: true } ? [SavedOrigin.Unknown] : [];
        bool mayLackKeys = false;
        foreach (ExportFrame frame in _first?.Frames ?? rdb!.ExportLines.ConvertAll(ExportFrame.OfProperty))
        {
            mayLackKeys |= frame is { End.Failed: > 0 } or { Export.Instant: false };
            if (frame.End is { Failed: > 0 and var failed })
                progress.Announce($"warning: the export has left out {Shown.Count(failed)} keys that it could not read");
            if (frame.Export is not { } header)
                continue;
            if (!header.Instant)
                progress.Announce("warning: the export is not of one instant, so it may have parts of transactions");
            origins.Add(new SavedOrigin(header.Cluster, header.Time, header.Floors ?? SavedOrigin.Unknown.Numbers));
        }

        IsChecked = true;
        return new SavedState(buckets, [.. origins.Distinct()])
        {
            MayLackKeys = mayLackKeys, HasForeignData = rdb is { HasLeftData: true },
        };
    }
}
