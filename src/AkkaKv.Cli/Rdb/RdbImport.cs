using System.Buffers;
using System.IO.Pipelines;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Shell;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Cli.Rdb;

/// <summary>The part of <c>akkakv import</c> for a snapshot of Redis.</summary>
internal sealed class RdbImport(Stream input, ProgressLine progress, CancellationToken cancellation)
{
    private const int BufferBytes = 64 << 10;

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
    /// <returns>The number of its keys; 0 for a pipe.</returns>
    public long Check()
    {
        if (!input.CanSeek)
            return 0;
        try
        {
            long keys = Keys("checked", static _ => { }).LongCount();
            input.Position = 0;
            return keys;
        }
        catch (RdbException damage)
        {
            throw new UsageException($"the RDB file cannot be read, so nothing was imported: {damage.Message}. Save or copy it again");
        }
    }

    public async Task WriteAsync(IEntrySink sink, string? resume)
    {
        try
        {
            var keys = Keys("read", text => progress.Announce($"warning: {text}"));
            await sink.WriteAsync(
                keys.Select(key => RdbEntries.Of(key.Database, key.Name, key.Value, progress.Time.GetUtcNow())), resume, cancellation);
        }
        catch (RdbException damage)
        {
            throw new UsageException($"the import has stopped, because the RDB file cannot be read: {damage.Message}. "
                + "Earlier keys were imported before the checksum could be verified. Import an intact file");
        }
    }

    private IEnumerable<(ulong Database, byte[] Name, TimedValue Value)> Keys(string verb, Action<string> warn)
    {
        (var file, long percent) = (new RdbFile(new BufferedStream(input, BufferBytes), warn), 0);
        long length = input.CanSeek ? input.Length : long.MaxValue;
        foreach (var key in file.Keys())
        {
            cancellation.ThrowIfCancellationRequested();
            if (100 * file.Position / length > percent)
                progress.Update($"{verb} {percent = 100 * file.Position / length} % of the file");
            yield return key;
        }
    }
}
