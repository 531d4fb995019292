using System.Runtime.CompilerServices;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Buckets;

/// <summary>The next changes of a bucket. Apply them to your copy, and then store the cursor.</summary>
/// <param name="IsReset">Clear the copy first: the watch has begun or is lost, or the bucket was emptied. All its keys follow.</param>
/// <param name="Entries">The committed state of each changed key. One that is not <see cref="Entry{T}.Found"/> is gone.</param>
/// <param name="Listings">Below format level 6: the tags of a strong bucket that may have lost keys. Otherwise empty.</param>
/// <param name="Cursor">Continues after these changes, on any node.</param>
/// <param name="IsBehind">Existing keys or earlier changes are still to come.</param>
public sealed record BucketChanges<T>(
    bool IsReset, IReadOnlyList<Entry<T>> Entries, IReadOnlyList<TagListing> Listings, string Cursor, bool IsBehind);

/// <summary>Follows typed buckets that have a <see cref="BucketSettings.History"/>. See docs/using/watching.md.</summary>
public static class BucketHistory
{
    /// <summary>All existing keys and then every change, without an end. A quiet bucket yields a newer cursor every 15 seconds.</summary>
    /// <param name="bucket">From a client of this library.</param>
    /// <param name="cursor">That of earlier changes with the same prefix; null to begin with the existing keys.</param>
    /// <param name="prefix">Empty for all keys.</param>
    /// <param name="cancellationToken">Ends the stream.</param>
    /// <exception cref="AkkaKvException">A poll has failed. Follow again with the last cursor.</exception>
    public static async IAsyncEnumerable<BucketChanges<T>> FollowAsync<T>(
        this IBucket<T> bucket,
        string? cursor = null,
        string prefix = "",
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        TypedBucket<T> typed = bucket as TypedBucket<T> ?? throw new ArgumentException("The bucket must be from a client.", nameof(bucket));
        var query = new WatchQuery(bucket.Name) { Prefix = StrictText.Encode(prefix), WithValues = true, FromStart = true };
        while (true)
        {
            query = query with { Cursor = cursor };
            KeyEventPage page = (await typed.Client.PollEventsAsync(query, cancellationToken).ConfigureAwait(false)).Value;
            List<Entry<T>> entries = [];
            foreach (KeyEvent one in page.Events.Where(static one => one.Key is not null))
                entries.Add(typed.EntryOf(one.Key!, await StateOfAsync(typed.Client, one, cancellationToken).ConfigureAwait(false)));
            bool isReset = cursor is null || page.Events.Any(static one => one.Kind is KeyEventKind.Lost or KeyEventKind.Emptied);
            TagListing[] listings = [.. page.Events.Select(static one => one.Listing).OfType<TagListing>()];
            yield return new BucketChanges<T>(isReset, entries, listings, cursor = page.Cursor, page.IsBehind);
        }
    }

    // An event only names a large value. A committed read finds that state or a later one, and no later event has an older one.
    private static async ValueTask<EntrySnapshot> StateOfAsync(IAkkaKvClient client, KeyEvent one, CancellationToken cancellation) =>
        one.Siblings is { } values && values.All(static value => value.OmittedBytes == 0)
            ? new EntrySnapshot(values, one.Context, Quorum: null)
            : (await client.GetAsync(one.Key!, new RequestOptions(Mode: QuorumMode.Committed), cancellation).ConfigureAwait(false)).Value;
}
