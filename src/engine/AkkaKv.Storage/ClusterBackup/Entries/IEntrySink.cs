using AkkaKv.Api;

namespace AkkaKv.Backup.Entries;

/// <summary>Takes the entries of a restore or an import: writes them, or shows what that would change.</summary>
internal interface IEntrySink
{
    /// <summary>The keys that were written.</summary>
    long Written { get; }

    /// <summary>The keys that the cluster refused, for example for the size of a value. The progress has named each.</summary>
    long Failed { get; }

    /// <summary>The keys that are absent now, because all their values have expired.</summary>
    long Expired { get; }

    /// <summary>Writes the entries. Its progress, and a last line after a failure, say how to continue.</summary>
    /// <param name="resume">The text of a <see cref="WritePosition"/>; null to write all entries.</param>
    /// <exception cref="IOException">The position belongs to other entries or to another cluster. Nothing was written.</exception>
    /// <exception cref="AkkaKvException">The cluster stayed unavailable, or denied the access.</exception>
    Task WriteAsync(IEnumerable<KeyValues> entries, string? resume, CancellationToken cancellation);

    /// <returns>The number of the keys that had a value.</returns>
    Task<long> DeleteAsync(IEnumerable<EntryKey> keys, CancellationToken cancellation);
}
