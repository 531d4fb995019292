using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>
/// The sender receives <see cref="KvChanged"/> until it stops, or until <see cref="KvUnsubscribed"/>. This replaces its earlier
/// subscription to the same keys, so a restarted actor may send it again.
/// </summary>
public sealed record KvSubscribe(WatchQuery Query) : IKvCorrelated
{
    /// <summary>Subscribes to one key.</summary>
    public static KvSubscribe ToKey(string bucket, string key) => new(WatchQuery.Of(EntryKey.FromText(bucket, key)));

    /// <summary>Subscribes to the keys that begin with a text.</summary>
    public static KvSubscribe ToPrefix(string bucket, string prefix) => new(ToKey(bucket, prefix).Query with { IsExact = false });

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>Ends the sender's subscription to these keys, if it has one. Answered by <see cref="KvUnsubscribed"/>.</summary>
public sealed record KvUnsubscribe(WatchQuery Query) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>An event of a subscription, as in <see cref="KeyWatches.WatchAsync"/>.</summary>
public sealed record KvChanged(KeyEvent Event) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The last message of a subscription.</summary>
/// <param name="Query">Its keys.</param>
/// <param name="Error">Null after <see cref="KvUnsubscribe"/>.</param>
public sealed record KvUnsubscribed(WatchQuery Query, KvError? Error = null) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}
