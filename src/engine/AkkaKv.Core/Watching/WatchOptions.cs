namespace AkkaKv.Core.Watching;

/// <summary>Settings of a node's event log and feed.</summary>
/// <param name="BytesMax">The memory that the log and the copies of all members' logs share.</param>
/// <param name="ResponseTimeout">The time after <see cref="PullWait"/> at which a member counts as missing.</param>
public sealed record WatchOptions(long BytesMax, TimeSpan ResponseTimeout)
{
    /// <summary>The time without a pull after which a log ends. Until then, a cursor outlasts the absence of all watchers.</summary>
    public TimeSpan LogLifetime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The time without a poll after which a feed stops pulling.</summary>
    public TimeSpan FeedLifetime { get; init; } = TimeSpan.FromMinutes(1);

    /// <summary>The longest wait of a pull for an event.</summary>
    public TimeSpan PullWait { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time between two pulls, so that under load each brings many events.</summary>
    public TimeSpan PullPause { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>The size at which the response to a pull is full.</summary>
    public int BatchBytesMax { get; init; } = 1 << 20;

    /// <summary>The size at which a page is full. A slow watcher keeps its page after the copies have dropped the events.</summary>
    public int PageBytesMax { get; init; } = 128 << 10;

    /// <summary>The events that a feed compares with queries before it lets the other actors of its loop run.</summary>
    public int ExaminedEventsMax { get; init; } = 20_000;

    /// <summary>With a history: the size at which a page is full.</summary>
    public int HistoryBytesMax { get; init; } = 512 << 10;

    /// <summary>With a history: the keys that are read for one page.</summary>
    public int HistoryKeysMax { get; init; } = 1000;

    /// <summary>An event only names larger values. With a long key it must still fit into a frame of Akka.Remote.</summary>
    public int ValueBytesMax { get; init; } = 32 << 10;

    /// <summary>The size of the log and of each copy.</summary>
    internal long ShareOf(int members) => BytesMax / (members + 1);
}
