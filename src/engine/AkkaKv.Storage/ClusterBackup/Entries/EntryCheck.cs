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
    private bool _hasRun;

    /// <summary>The entries of <see cref="RunAsync"/> so far.</summary>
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

    /// <summary>Reads all entries with all their pieces, before the first is written.</summary>
    public async Task RunAsync(IEnumerable<KeyValues> entries, CancellationToken cancellation)
    {
        _hasRun = true;
        foreach (KeyValues entry in entries.Select(Fitted))
        {
            cancellation.ThrowIfCancellationRequested();
            if ((RefusalOf(entry) ?? (entry.Pieces is null ? null : await RefusalOfPiecesAsync(entry, cancellation))) is { } refusal)
                Name(entry, refusal);
            if (++Keys % 1024 == 0)
                progress.Update($"checked {Shown.Count(Keys)} keys");
        }
    }

    /// <summary>The entry in a form that the cluster takes; null when it has none.</summary>
    public KeyValues? Admit(KeyValues entry)
    {
        if (RefusalOf(entry = Fitted(entry)) is not { } refusal)
            return entry.Pieces is not null && _refused.Contains(entry.Key) ? null : entry;
        if (!_hasRun)
            Name(entry, refusal);
        return null;
    }

    private void Name(KeyValues entry, string refusal)
    {
        Refused++;
        progress.Announce($"akkakv: {entry.Key} cannot be restored: {refusal}");
    }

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

    // The key also stays refused when the pieces end with an exception, as those of a truncated file do.
    private async Task<string?> RefusalOfPiecesAsync(KeyValues entry, CancellationToken cancellation)
    {
        (bool isFirst, int largest) = (_refused.Add(entry.Key), 0);
        try
        {
            await foreach (ReadOnlyMemory<byte> piece in entry.Pieces!.WithCancellation(cancellation))
                largest = Math.Max(largest, piece.Length + ValuePieces.AddedBytesMax);
        }
        catch (Exception failure) when (DamageOf(failure) is { } damage)
        {
            return damage;
        }

        if (_limits is not null && largest > CopyLimits.PieceBytesOf(_limits.ValueBytesMax))
            return $"One of its items takes {Shown.Count(largest)} bytes as JSON. Raise Limits:ValueBytesMax on every node.";
        if (isFirst)
            _refused.Remove(entry.Key);
        return null;
    }
}
