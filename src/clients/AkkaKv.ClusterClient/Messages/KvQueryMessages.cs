using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>Lists a page of keys. Answered by <see cref="KvKeysResponse"/>.</summary>
public sealed record KvListKeys(KeyQuery Query) : IKvCorrelated
{
    /// <summary>The most bytes that the sender can receive, for which the page is shortened; null for any number.</summary>
    public int? ResultBytesMax { get; init; }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The response to <see cref="KvListKeys"/>: a page or an error.</summary>
public sealed record KvKeysResponse(KeyList? Page, KvError? Error = null) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>Calls <see cref="IKeyWatcher.PollEventsAsync"/>. Answered by <see cref="KvEventsResponse"/>.</summary>
internal sealed record KvPollEvents(WatchQuery Query) : IKvCorrelated
{
    /// <summary>The most bytes that the sender can receive; null for any number. Further events of a page are reported as lost.</summary>
    public int? ResultBytesMax { get; init; }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The response to <see cref="KvPollEvents"/>: a page or an error.</summary>
internal sealed record KvEventsResponse(KeyEventPage? Page, KvError? Error = null) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>Calls <see cref="IIdService.DecodeAsync"/>. Answered by <see cref="KvDecodeResponse"/>.</summary>
internal sealed record KvDecodeId(long Id) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The response to <see cref="KvDecodeId"/>: the id's parts or an error.</summary>
internal sealed record KvDecodeResponse(SnowflakeInfo? Parts, KvError? Error = null) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}
