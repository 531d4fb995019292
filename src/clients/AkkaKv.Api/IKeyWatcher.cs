namespace AkkaKv.Api;

/// <summary>Reports the writes of keys. <see cref="KeyWatches"/> makes a stream of them. See docs/using/watching.md.</summary>
public interface IKeyWatcher
{
    /// <summary>Returns the events after the query's cursor, and waits if there is none. Without a cursor it does not wait.</summary>
    /// <remarks>
    /// Each write that is acknowledged after the first page has an event in a later page, or is followed by
    /// <see cref="KeyEventKind.Lost"/>. Events of writes through different nodes may arrive in any order.
    /// </remarks>
    ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken = default);
}

/// <summary>The keys to watch.</summary>
/// <param name="Bucket">Null for all buckets.</param>
public sealed record WatchQuery(string? Bucket)
{
    /// <summary>The largest <see cref="Wait"/>.</summary>
    public static TimeSpan WaitMax { get; } = TimeSpan.FromMinutes(1);

    /// <summary>The bytes with which the keys begin; empty for all keys.</summary>
    public ReadOnlyMemory<byte> Prefix { get; init; }

    /// <summary>Only the key that equals <see cref="Prefix"/>.</summary>
    public bool IsExact { get; init; }

    /// <summary>The cursor of an earlier page or event, from any node; null to begin now.</summary>
    public string? Cursor { get; init; }

    /// <summary>The time after which a page is returned without events: 0 to <see cref="WaitMax"/>.</summary>
    public TimeSpan Wait { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>Events have their <see cref="KeyEvent.Siblings"/>. It needs a <see cref="BucketSettings.History"/>.</summary>
    public bool WithValues { get; init; }

    /// <summary>All existing keys come first, and again after a loss. It needs a <see cref="BucketSettings.History"/>.</summary>
    public bool FromStart { get; init; }

    /// <summary>The size of a page that its receiver can take; null for any.</summary>
    internal int? PageBytesMax { get; init; }

    /// <summary>Watches one key.</summary>
    public static WatchQuery Of(EntryKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new(key.Bucket) { Prefix = key.Name, IsExact = true };
    }
}

/// <summary>The meaning of an event. The numbers are sent between nodes.</summary>
public enum KeyEventKind
{
    /// <summary>A value was written.</summary>
    Put = 0,

    /// <summary>A structured value was updated.</summary>
    Update = 1,

    /// <summary>A key was deleted. It may have had no value, and concurrent values may remain.</summary>
    Delete = 2,

    /// <summary>Events may have been lost. Read all watched keys again; the watch continues from here.</summary>
    Lost = 3,

    /// <summary>No write: a stream has begun, has a newer cursor, or has other missing nodes.</summary>
    Progress = 4,

    /// <summary>With a history: the bucket was emptied. Its later keys follow.</summary>
    Emptied = 5,

    /// <summary>Below format level 6: the keys of a strong <c>{tag}</c> may have changed. See <see cref="KeyEvent.Listing"/>.</summary>
    Keys = 6,
}

/// <summary>A write, or a notice about the watch.</summary>
/// <param name="Kind">The meaning.</param>
/// <param name="Key">Null for a notice.</param>
/// <param name="Tag">As in the write's <see cref="WriteReceipt"/>; null without one.</param>
/// <param name="Context">As in the write's <see cref="WriteReceipt"/>; null without one.</param>
public sealed record KeyEvent(KeyEventKind Kind, EntryKey? Key = null, string? Tag = null, CausalContext? Context = null)
{
    /// <summary>The write has missed its quorum. It may be visible now, later or never.</summary>
    public bool IsIndeterminate { get; init; }

    /// <summary>In a stream: continues it without a gap. This event and some before it may be repeated then.</summary>
    public string? Cursor { get; init; }

    /// <summary>For <see cref="KeyEventKind.Progress"/>: see <see cref="KeyEventPage.MissingNodes"/>.</summary>
    public IReadOnlyList<string> MissingNodes { get; init; } = [];

    /// <summary>For <see cref="KeyEventKind.Progress"/>: see <see cref="KeyEventPage.IsBehind"/>.</summary>
    public bool IsBehind { get; init; }

    /// <summary>After <see cref="WatchQuery.WithValues"/>: the key's committed values, and none for a delete. Otherwise null.</summary>
    /// <remarks>Values of more than 32 KiB together are left out, and have <see cref="Sibling.OmittedBytes"/>. Read such a key.</remarks>
    public IReadOnlyList<Sibling>? Siblings { get; init; }

    /// <summary>For <see cref="KeyEventKind.Keys"/>; otherwise null.</summary>
    public TagListing? Listing { get; init; }

    /// <summary>The write has changed nothing but the key's expiry.</summary>
    internal ExpiryChange Expiry { get; init; }

    /// <summary>The write's <see cref="RequestOptions.Connection"/>. It is 0 in the events of other nodes.</summary>
    internal long Connection { get; init; }
}

/// <summary>The next events of a watch.</summary>
/// <param name="Events">May be empty.</param>
/// <param name="Cursor">For the next query.</param>
/// <param name="MissingNodes">The nodes that do not respond. The events of the writes that they have received are delayed.</param>
public sealed record KeyEventPage(IReadOnlyList<KeyEvent> Events, string Cursor, IReadOnlyList<string> MissingNodes)
{
    /// <summary>With a history: existing keys or earlier changes are still to come.</summary>
    public bool IsBehind { get; init; }
}
