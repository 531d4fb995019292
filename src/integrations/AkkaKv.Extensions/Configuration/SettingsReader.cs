using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Extensions.Configuration;

/// <summary>Reads all settings, or throws. Not safe for concurrent use.</summary>
/// <remarks>It remembers the keys, because a listing makes the nodes go through all their keys.</remarks>
internal sealed class SettingsReader(IAkkaKvClient client, KeyQuery query, int keysMax)
{
    // A node that substitutes for an owner would report a setting as absent.
    private static readonly RequestOptions OwnersOnly = new(Mode: QuorumMode.Strict);

    // Expiries and repairs have no events. This is less than the wait of a poll, so each idle poll reads all values.
    private static readonly TimeSpan RereadInterval = TimeSpan.FromSeconds(10);

    // Null for a key without a value.
    private Dictionary<EntryKey, string?> _values = [];
    private long _rereadAt;

    /// <param name="written">The keys that were written since the last read; null if they are unknown.</param>
    /// <param name="cancellation">Ends the read.</param>
    public async Task<Dictionary<string, string?>> ReadAsync(IEnumerable<EntryKey>? written, CancellationToken cancellation)
    {
        bool lists = written is null || _values.Count > keysMax;
        HashSet<EntryKey> stale = lists ? await ListAsync(cancellation).ConfigureAwait(false) : [.. written!];
        Dictionary<EntryKey, string?> values = lists ? [] : _values;
        if (lists || Stopwatch.GetElapsedTime(_rereadAt) > RereadInterval)
        {
            stale.UnionWith(values.Keys);
            _rereadAt = Stopwatch.GetTimestamp();
        }

        foreach (EntryKey[] keys in stale.Chunk(Batch.KeysMax))
        {
            foreach (var (key, read) in keys.Zip(await client.GetManyAsync(keys, OwnersOnly, cancellation).ConfigureAwait(false)))
                values[key] = TextOf(key, read.Value);
        }

        _values = values;

        // In a fixed order, so that all processes choose the same of two names that differ only in case.
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (EntryKey key in values.Keys.Where(key => values[key] is not null).OrderBy(NameOf, StringComparer.Ordinal))
            settings[NameOf(key)] = values[key];
        return settings;
    }

    private static string? TextOf(EntryKey key, EntrySnapshot entry) =>
        entry.Siblings.MaxBy(static sibling => sibling.WrittenAt) is { } latest ? Decode(key, latest.Value.Span) : null;

    private string NameOf(EntryKey key) => Decode(key, key.Name.Span[query.Prefix.Length..]);

    private static string Decode(EntryKey key, ReadOnlySpan<byte> bytes) => StrictText.TryDecode(bytes, out string? text)
        ? text
        : throw new InvalidDataException(
            $"The name and the value of the setting {key} must be {StrictText.Required}. Correct or delete it.");

    private async Task<HashSet<EntryKey>> ListAsync(CancellationToken cancellation)
    {
        HashSet<EntryKey> keys = [];
        await foreach (EntryKey key in client.AllKeysAsync(query, cancellation).ConfigureAwait(false))
        {
            if (keys.Add(key) && keys.Count > keysMax)
                throw new InvalidDataException($"The bucket '{query.Bucket}' has over {keysMax} settings. Set a Prefix, or raise KeysMax.");
        }

        return keys;
    }
}
