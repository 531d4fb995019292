using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Backup.Entries;

/// <summary>Finds the keys that a file has more than once, in bounded memory. It also reports a few others.</summary>
internal sealed class RepeatedKeys(long fileBytes)
{
    // About a word for each line of an export, up to 32 MiB.
    private const int BytesPerWord = 200;
    private const int WordsMax = 4 << 20;

    private readonly ulong[] _seen = new ulong[Math.Min(WordsMax, 1 + (fileBytes / BytesPerWord))];
    private readonly HashSet<EntryKey> _keys = [];

    /// <summary>Those among the noted entries; null when there are many.</summary>
    public IReadOnlySet<EntryKey>? Keys => _keys.Count > PresentKeys.KeysMax ? null : _keys;

    /// <summary>Unlike the hash of the ring, it takes invalid keys too.</summary>
    public static ulong HashOf(EntryKey key) => StableHash.Of(key.Name.Span, StableHash.Of(MemoryMarshal.AsBytes(key.Bucket.AsSpan())));

    /// <returns>The same entry.</returns>
    public KeyValues Note(KeyValues entry)
    {
        ulong hash = HashOf(entry.Key);
        if (BloomFilter.MayHave(_seen, hash) && Keys is not null)
            _keys.Add(entry.Key);
        BloomFilter.Add(_seen, hash);
        return entry;
    }
}
