using System.Buffers;
using System.IO.Pipelines;
using AkkaKv.Api.Spelling;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Shell;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Cli.Rdb;

/// <summary>The part of <c>akkakv import</c> for a snapshot of Redis.</summary>
internal sealed class RdbImport(Stream input, ProgressLine progress, CancellationToken cancellation)
{
    private const int BufferBytes = 64 << 10;
    private const int ShownNameBytesMax = 200;

    private RdbFile? _file;

    /// <inheritdoc cref="RdbFile.HasLeftData"/>
    public bool HasLeftData => _file is { HasLeftData: true };

    /// <returns>The whole input again, and whether it is a snapshot.</returns>
    public static async Task<(Stream Input, bool IsRdb)> PeekAsync(Stream input, CancellationToken cancellation)
    {
        // A read of standard input cannot be cancelled.
        var reader = PipeReader.Create(input, new StreamPipeReaderOptions(bufferSize: BufferBytes, leaveOpen: true));
        ReadResult start = await Task.Run(() => reader.ReadAtLeastAsync(RdbFile.HeaderBytes, cancellation).AsTask(), cancellation)
            .WaitAsync(cancellation);
        bool isRdb = RdbFile.Begins(start.Buffer.ToArray());
        reader.AdvanceTo(start.Buffer.Start);
        if (input is not FileStream { CanSeek: true })
            return (reader.AsStream(), isRdb);
        input.Position = 0;
        return (input, isRdb);
    }

    /// <summary>Reads a file to its end, so that a damaged one changes nothing. A pipe can be read only once.</summary>
    /// <returns>The number of its keys; 0 for a pipe, and for joined snapshots, which may have a key twice.</returns>
    public long Check()
    {
        if (!input.CanSeek)
            return 0;
        try
        {
            long keys = Keys("checked", static _ => { }, onExport: null).LongCount();
            input.Position = 0;
            return _file!.Snapshots == 1 ? keys : 0;
        }
        catch (RdbException damage)
        {
            throw new UsageException($"the RDB file cannot be read, so nothing was imported: {CauseOf(damage)}. Save or copy it again");
        }
    }

    /// <param name="onExport">See <see cref="RdbFile.OnExport"/>.</param>
    public async Task WriteAsync(IEntrySink sink, string? resume, Action<byte[]> onExport)
    {
        try
        {
            var keys = Keys("read", text => progress.Announce($"warning: {text}"), onExport);
            var entries = keys.Select(key => RdbEntries.Of(key.Database, key.Name, key.Value, progress.Time.GetUtcNow()));
            await sink.WriteAsync(sink is EntryPreview ? entries.Select(RdbEntries.Checked) : entries, resume, cancellation);
            if (_file!.Snapshots > 1)
                progress.Announce($"the input has {_file.Snapshots} snapshots. A key that is in several gets the value of the last");
        }
        catch (RdbException damage)
        {
            throw new UsageException($"the import has stopped, because the RDB file cannot be read: {CauseOf(damage)}. "
                + "Earlier keys were imported before the checksum could be verified. Import an intact file");
        }
    }

    private string CauseOf(RdbException damage) => _file?.OpenKey is { } name
        ? $"{damage.Message}, in the key '{VisibleText.Of(name.AsSpan(0, Math.Min(name.Length, ShownNameBytesMax)))}'"
        : damage.Message;

    private IEnumerable<(ulong Database, byte[] Name, TimedValue Value)> Keys(string verb, Action<string> warn, Action<byte[]>? onExport)
    {
        bool allowsBase = input is FileStream named && AppendOnlyFiles.HaveNoWrites(named.Name);
        RdbFile file = _file = new(new BufferedStream(input, BufferBytes), warn) { AllowsBase = allowsBase, OnExport = onExport };
        (long length, long percent) = (input.CanSeek ? input.Length : long.MaxValue, 0);
        foreach (var key in file.Keys())
        {
            cancellation.ThrowIfCancellationRequested();
            if (100 * file.Position / length > percent)
                progress.Update($"{verb} {percent = 100 * file.Position / length} % of the file");
            yield return key;
        }
    }
}
