using AkkaKv.Api;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Plans;

namespace AkkaKv.Backup.Restores;

/// <summary>A backup or a file, as a restore or an import reads it. For one pass at a time.</summary>
internal interface IRestoreSource
{
    /// <summary>Reads one key; null for a source that can only be read in its order.</summary>
    Func<EntryKey, KeyValues>? Find { get; }

    /// <summary>The value of the key with the users; null for none.</summary>
    byte[]? Users { get; }

    /// <summary>After a pass: at least the keys that it has more than once; null when there are many.</summary>
    IEnumerable<EntryKey>? Repeated { get; }

    /// <summary>After a pass: the deleted keys that have left a fencing token, as entries without values.</summary>
    IEnumerable<KeyValues> Fences { get; }

    /// <summary>A pass over the keys that the flags cover, and over the HiLo sequences. Each pass has the same order.</summary>
    IEnumerable<KeyValues> Entries();

    /// <summary>After a pass: adds what it has beside its keys.</summary>
    SavedState Describe(IReadOnlyDictionary<string, SavedBucket> buckets);
}
