using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Cli.Export;

/// <summary><c>akkakv export --key-by-key</c>: reads the keys in turn, as a client does. It needs no backup, and has no instant.</summary>
internal sealed class KeyByKeyExport(IBackupCluster cluster, ExportWriter writer, ProgressLine progress)
{
    private const int ReadsAtOnce = 16;

    private readonly OwnerReads _reads = new(cluster, progress);

    /// <param name="resumable">The file that records the position after each page; null for none.</param>
    public async Task WriteAsync(string? bucket, string clusterId, ExportFile? resumable, CancellationToken cancellation)
    {
        if (resumable?.Start is { Bytes: > 0 } start)
            (writer.Keys, writer.Failed) = (start.Keys, start.Failed);
        else
            writer.Begin(new(ExportHeader.Plain, clusterId, progress.Time.GetUtcNow(), Instant: false));
        await foreach (KeyPage page in KeyPages.ReadAsync(cluster.Scanner, bucket, resumable?.Start.Cursor ?? 0, progress, cancellation))
        {
            string share = Shown.Percent((double)(page.NextCursor ?? ulong.MaxValue) / ulong.MaxValue);
            progress.Update($"{share}: {writer.Summary}");
            if (page.Keys.Count == 0)
                continue;
            await _reads.RefreshAsync(cancellation);
            foreach (EntryKey[] keys in page.Keys.Chunk(ReadsAtOnce))
            {
                foreach (var (key, read) in keys.Zip(await Task.WhenAll(keys.Select(key => _reads.GetAsync(key, cancellation)))))
                    await WriteAsync(key, read, cancellation);
                progress.Update($"{share}: {writer.Summary}");
            }

            if (page.NextCursor is { } next)
                resumable?.Save(next, writer.Keys, writer.Failed);
        }
    }

    private async Task WriteAsync(EntryKey key, KvResult<EntrySnapshot> read, CancellationToken cancellation)
    {
        bool isLarge = read.ValueOrDefault?.Siblings.Any(ValuePieces.IsLarge) ?? read.Error!.Code == KvErrorCode.CollectionTooLarge;
        KvResult<ValueSnapshot> opened = isLarge ? await _reads.OpenAsync(key, cancellation) : default;
        ValueSnapshot? large = opened.ValueOrDefault;

        // A value that could not be opened still counts if it was read whole.
        read = large is not null ? large.EntryWith(await ValuePieces.OutlineAsync(large, cancellation))
            : read.IsSuccess ? read
            : opened.Error ?? read;
        if (read.Error is { Code: KvErrorCode.DataCorrupt or KvErrorCode.InvalidKey } error)
            writer.LeaveOut(key, error.Detail);
        else if (read.Error is { } failure)
            throw new AkkaKvException(failure with { Detail = $"{key}: {failure.Detail}" });
        else if (read.Value.Found)
            await writer.AddAsync(key, read.Value, large, fencingToken: 0, cancellation);
    }
}
