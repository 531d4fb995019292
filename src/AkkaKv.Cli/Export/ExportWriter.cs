using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Rdb;

namespace AkkaKv.Cli.Export;

/// <summary>Writes an export in either format, and counts its keys.</summary>
/// <param name="rdb">Null for JSON Lines.</param>
internal sealed class ExportWriter(Stream output, RdbExport? rdb, ProgressLine progress)
{
    public long Keys { get; set; }

    /// <summary>The keys that were named, and left out.</summary>
    public long Failed { get; set; }

    public string Summary => $"exported {Shown.Count(Keys)} keys; {Shown.Count(Failed)} failed";

    /// <param name="fences">The deleted keys that have a fencing token. A snapshot of Redis has no place for tokens.</param>
    public void Begin(ExportHeader header, params KeyValues[] fences)
    {
        if (rdb is not null)
        {
            rdb.Begin(JsonSerializer.SerializeToUtf8Bytes(new ExportFrame(header), ExportedEntry.Json));
            return;
        }

        ExportedEntry.WriteLine(output, new ExportFrame(fences is [] ? header : header with { Version = ExportHeader.WithFences }));
        foreach (KeyValues absent in fences)
            ExportedEntry.WriteLine(output, new ExportFrame(Fence: ExportedFence.Of(absent)));
    }

    /// <param name="large">Takes the place of the bytes of the structured sibling; null if that has them.</param>
    public async Task AddAsync(EntryKey key, EntrySnapshot entry, ValueSnapshot? large, long fencingToken, CancellationToken cancellation)
    {
        if (rdb is not null)
        {
            (int keys, int failed) = await rdb.AddAsync(key, entry.Siblings, large, cancellation);
            (Keys, Failed) = (Keys + keys, Failed + failed);
            return;
        }

        bool hasPieces = large?.Kind >= PartKind.Map;
        ExportedEntry.Write(output, key, entry, hasPieces, fencingToken);
        if (hasPieces)
            await ExportedPiece.WriteAllAsync(output, key, ValuePieces.UpdatesAsync(large!, cancellation));
        Keys++;
    }

    /// <summary>A key that cannot be read must not keep the other keys from being saved.</summary>
    public void LeaveOut(EntryKey key, string cause)
    {
        progress.Announce($"akkakv: {key} is left out: {cause}");
        Failed++;
    }

    public void Complete()
    {
        if (rdb is null)
            ExportedEntry.WriteLine(output, new ExportFrame(End: new(Keys, Failed)));
        else
            rdb.Complete();
    }
}
