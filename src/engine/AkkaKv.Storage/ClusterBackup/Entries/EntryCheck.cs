using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Backup.Entries;

/// <summary>Finds the entries that cannot be read, or that a cluster cannot take, and names each once. It changes nothing.</summary>
/// <param name="store">Null to check only that the entries can be read.</param>
/// <param name="limits">Null when they are unknown.</param>
internal sealed class EntryCheck(IKeyValueStore? store, CopyLimits? limits, ProgressLine progress)
{
    private readonly KvLimits? _limits = limits is null ? null : new(limits.KeyBytesMax, limits.ValueBytesMax, limits.SiblingsMax);

    // Only the keys whose pieces were refused. The other checks are repeated instead, so many refusals need no memory.
    private readonly HashSet<EntryKey> _refused = [];

    /// <summary>The entries that were checked so far.</summary>
    public long Keys { get; private set; }

    /// <summary>Those of them that were named.</summary>
    public long Refused { get; private set; }

    public static async Task<EntryCheck> OfAsync(IBackupCluster cluster, ProgressLine progress, CancellationToken cancellation) =>
        new(cluster.Store, await cluster.LimitsAsync(cancellation), progress);

    /// <summary>The cause of an exception that damage in a backup explains; null for any other.</summary>
    public static string? DamageOf(Exception failure) => failure switch
    {
        PageUnavailableException => "A page of its value is damaged, or a newer release wrote it.",
        IOException or AkkaKvException => failure.Message,
        _ => null,
    };

    /// <summary>Reads all entries with all their pieces.</summary>
    public async Task RunAsync(IEnumerable<KeyValues> entries, CancellationToken cancellation)
    {
        foreach (KeyValues entry in entries)
            await MeasureAsync(entry, cancellation);
    }

    /// <summary>Reads an entry with all its pieces.</summary>
    /// <returns>Null if it was named.</returns>
    public async ValueTask<StoredSize?> MeasureAsync(KeyValues entry, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (++Keys % 1024 == 0)
            progress.Update($"checked {Shown.Count(Keys)} keys");
        (string? refusal, StoredSize pieces) = (RefusalOf(entry = Fitted(entry)), default);
        if (refusal is null && entry.Pieces is not null)
            (refusal, pieces) = await ReadPiecesAsync(entry, cancellation);
        if (refusal is null)
            return StoredSize.Of(entry) + pieces;
        Refused++;
        progress.Announce($"akkakv: {entry.Key} cannot be restored: {refusal}");
        return null;
    }

    /// <summary>An entry that was measured, in a form that the cluster takes; null when it has none.</summary>
    public KeyValues? Admit(KeyValues entry) =>
        RefusalOf(entry = Fitted(entry)) is not null || (entry.Pieces is not null && _refused.Contains(entry.Key)) ? null : entry;

    // Exports of earlier releases have a value of any size in one line.
    private KeyValues Fitted(KeyValues entry) => store is not null && entry.Structure is { } value
        && value.Value.Length > CopyLimits.BytesMaxOf(_limits ?? store.Limits, value.ContentType, value.WrittenAt)
            ? entry.InPieces() ?? entry
            : entry;

    private string? RefusalOf(KeyValues entry)
    {
        if (entry.Damage is not null || _limits is null)
            return entry.Damage;
        (KvError? error, long bytes) = (RequestChecks.CheckKey(entry.Key, _limits), 0);
        foreach (PutRequest value in entry.Values)
        {
            error ??= RequestChecks.CheckPut(value, _limits, now: default);
            bytes += value.ContentType == ContentTypes.Structured ? 0 : value.Value.Length;
        }

        int valuesMax = CopyLimits.Owners * _limits.SiblingsMax;
        long bytesMax = (long)CopyLimits.Owners * ObjectBounds.ShareOf(_limits.ValueBytesMax);
        return (error ?? (entry.Values.Count > valuesMax || bytes > bytesMax ? UploadErrors.TooManySiblings(valuesMax, bytesMax) : null))
            ?.Detail;
    }

    private async Task<(string? Refusal, StoredSize Size)> ReadPiecesAsync(KeyValues entry, CancellationToken cancellation)
    {
        (string? refusal, StoredSize size, int largest) = (null, default, 0);
        try
        {
            await foreach (ReadOnlyMemory<byte> piece in entry.Pieces!.WithCancellation(cancellation))
                (size, largest) = (size + StoredSize.OfJson(piece.Span), Math.Max(largest, piece.Length + ValuePieces.AddedBytesMax));
        }
        catch (Exception failure) when (DamageOf(failure) is { } damage)
        {
            refusal = damage;
        }

        if (_limits is not null && largest > CopyLimits.PieceBytesOf(_limits.ValueBytesMax))
            refusal ??= $"One of its items takes {Shown.Count(largest)} bytes as JSON. Raise Limits:ValueBytesMax on every node.";
        if (refusal is not null)
            _refused.Add(entry.Key);
        return (refusal, size);
    }
}
