using AkkaKv.Api.Spelling;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Shell;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Cli.Rdb;

/// <summary>The part of <c>akkakv import</c> for a snapshot of Redis.</summary>
internal sealed class RdbImport(FileStream input, ProgressLine progress, CancellationToken cancellation)
{
    private const int BufferBytes = 64 << 10;
    private const int ShownNameBytesMax = 200;

    private RdbFile? _file;

    /// <inheritdoc cref="RdbFile.HasLeftData"/>
    public bool HasLeftData { get; private set; }

    /// <summary>The file has several snapshots, so it may have a key twice.</summary>
    public bool IsJoined { get; private set; }

    /// <summary>See <see cref="RdbFile.OnExport"/>.</summary>
    public List<byte[]> ExportLines { get; } = [];

    /// <summary>Reads a snapshot to its end, so that damage to the file is not taken for that of one value.</summary>
    /// <returns>Null for any other file.</returns>
    /// <exception cref="UsageException">It is damaged.</exception>
    public static RdbImport? Of(FileStream input, ProgressLine progress, CancellationToken cancellation)
    {
        Span<byte> start = stackalloc byte[RdbFile.HeaderBytes];
        input.Position = 0;
        if (!RdbFile.Begins(start[..input.ReadAtLeast(start, start.Length, throwOnEndOfStream: false)]))
            return null;
        var import = new RdbImport(input, progress, cancellation);
        import.Check();
        return import;
    }

    /// <summary>A pass over the file.</summary>
    public IEnumerable<KeyValues> Entries() => Keys("read", static _ => { }, onExport: null)
        .Select(key => RdbEntries.Of(key.Database, key.Name, key.Value, progress.Time.GetUtcNow()));

    private void Check()
    {
        try
        {
            _ = Keys("checked", text => progress.Announce($"warning: {text}"), ExportLines.Add).LongCount();
        }
        catch (RdbException damage)
        {
            throw new UsageException($"the RDB file cannot be read, so nothing was imported: {CauseOf(damage)}. Save or copy it again");
        }

        (HasLeftData, IsJoined) = (_file!.HasLeftData, _file.Snapshots > 1);
        if (IsJoined)
            progress.Announce($"the input has {_file.Snapshots} snapshots. A key that is in several gets the value of the last");
    }

    private string CauseOf(RdbException damage) => _file?.OpenKey is { } name
        ? $"{damage.Message}, in the key '{VisibleText.Of(name.AsSpan(0, Math.Min(name.Length, ShownNameBytesMax)))}'"
        : damage.Message;

    private IEnumerable<(ulong Database, byte[] Name, TimedValue Value)> Keys(string verb, Action<string> warn, Action<byte[]>? onExport)
    {
        input.Position = 0;
        bool allowsBase = AppendOnlyFiles.HaveNoWrites(input.Name);
        RdbFile file = _file = new(new BufferedStream(input, BufferBytes), warn) { AllowsBase = allowsBase, OnExport = onExport };
        (long length, long percent) = (input.Length, 0);
        foreach (var key in file.Keys())
        {
            cancellation.ThrowIfCancellationRequested();
            if (100 * file.Position / length > percent)
                progress.Update($"{verb} {percent = 100 * file.Position / length} % of the file");
            yield return key;
        }
    }
}
