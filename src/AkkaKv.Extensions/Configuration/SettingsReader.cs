using System.Text;
using AkkaKv.Api;

namespace AkkaKv.Extensions.Configuration;

/// <summary>Reads all settings, or throws. Not safe for concurrent use.</summary>
/// <remarks>It remembers the keys, because a listing makes the nodes go through all their keys.</remarks>
internal sealed class SettingsReader(IAkkaKvClient client, KeyQuery query, int keysMax)
{
    // A node that substitutes for an owner would report a setting as absent.
    private static readonly RequestOptions OwnersOnly = new(Mode: QuorumMode.Strict);

    private HashSet<EntryKey> _keys = [];

    /// <param name="written">The keys that were written since the last read; null if they are unknown.</param>
    /// <param name="cancellation">Ends the read.</param>
    public async Task<Dictionary<string, string?>> ReadAsync(IEnumerable<EntryKey>? written, CancellationToken cancellation)
    {
        _keys.UnionWith(written ?? []);
        if (written is null || _keys.Count > keysMax)
            _keys = await ListAsync(cancellation).ConfigureAwait(false);

        // In a fixed order, so that all processes choose the same of two names that differ only in case.
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (EntryKey[] keys in _keys.OrderBy(NameOf, StringComparer.Ordinal).Chunk(Batch.KeysMax))
        {
            foreach (var (key, read) in keys.Zip(await client.GetManyAsync(keys, OwnersOnly, cancellation).ConfigureAwait(false)))
            {
                if (read.Value.Siblings.MaxBy(static sibling => sibling.WrittenAt) is { } latest)
                    settings[NameOf(key)] = Encoding.UTF8.GetString(latest.Value.Span);
            }
        }

        return settings;
    }

    private string NameOf(EntryKey key) => Encoding.UTF8.GetString(key.Name.Span[query.Prefix.Length..]);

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
