using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>Reads a key. Answered by <see cref="KvGetResponse"/>.</summary>
/// <param name="Key">The key.</param>
public sealed record KvGet(EntryKey Key) : IKvKeyRequest, IKvCorrelated
{
    /// <summary>Reads a key whose name is the UTF-8 bytes of a text.</summary>
    public KvGet(string bucket, string key)
        : this(EntryKey.FromText(bucket, key))
    {
    }

    /// <summary>The number of replicas that must respond, and the time limit.</summary>
    public RequestOptions Options { get; init; } = RequestOptions.Default;

    /// <summary>
    /// The most bytes of values that the sender can receive; null is as many as there are. Akka.Remote closes a connection
    /// on which a message arrives that exceeds the receiver's <c>maximum-frame-size</c>, so the gateway answers with an
    /// error instead.
    /// </summary>
    public int? ValueBytesMax { get; init; }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>Writes a value. Answered by <see cref="KvWriteResponse"/>.</summary>
/// <param name="Key">The key.</param>
/// <param name="Put">The value and its metadata.</param>
public sealed record KvPut(EntryKey Key, PutRequest Put) : IKvWriteRequest
{
    /// <summary>Writes a key whose name is the UTF-8 bytes of a text.</summary>
    public KvPut(string bucket, string key, PutRequest put)
        : this(EntryKey.FromText(bucket, key), put)
    {
    }

    /// <summary>Writes bytes without metadata to a key whose name is the UTF-8 bytes of a text.</summary>
    public KvPut(string bucket, string key, ReadOnlyMemory<byte> value)
        : this(EntryKey.FromText(bucket, key), new PutRequest(value))
    {
    }

    /// <summary>The number of replicas that must respond, and the time limit.</summary>
    public RequestOptions Options { get; init; } = RequestOptions.Default;

    /// <summary>
    /// How long the value is visible, counted by the gateway's clock from the start of the write. Replaces
    /// <see cref="PutRequest.ExpiresAt"/>; null leaves that as it is.
    /// </summary>
    public TimeSpan? TimeToLive { get; init; }

    /// <summary>The write as a node performs it: with the time to live as an expiry.</summary>
    /// <param name="now">The present moment on the clock of the node.</param>
    public PutRequest PutAt(DateTimeOffset now)
    {
        if (TimeToLive is not { } timeToLive)
            return Put;
        return Put with
        {
            ExpiresAt = timeToLive > DateTimeOffset.MaxValue - now ? DateTimeOffset.MaxValue
                : timeToLive < DateTimeOffset.MinValue - now ? DateTimeOffset.MinValue
                : now + timeToLive,
        };
    }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>
/// Deletes the values that a context covers; without a context, those that the coordinating replica holds. Answered by
/// <see cref="KvWriteResponse"/>.
/// </summary>
/// <param name="Key">The key.</param>
/// <param name="Context">The context of the sender's last read of the key; null for none.</param>
public sealed record KvDelete(EntryKey Key, CausalContext? Context = null) : IKvWriteRequest
{
    /// <summary>Deletes a key whose name is the UTF-8 bytes of a text.</summary>
    public KvDelete(string bucket, string key, CausalContext? context = null)
        : this(EntryKey.FromText(bucket, key), context)
    {
    }

    /// <summary>The number of replicas that must respond, and the time limit.</summary>
    public RequestOptions Options { get; init; } = RequestOptions.Default;

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>Requests unique ids. Answered by <see cref="KvIdsResponse"/>.</summary>
/// <param name="Scheme">The kind of ids.</param>
/// <param name="Count">1 to <see cref="IIdService.CountMax"/>.</param>
public sealed record KvNextIds(IdScheme Scheme, int Count = 1) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>
/// Requests the cluster's configuration, as a joining node does. Answered by <see cref="KvConfigurationResponse"/>.
/// </summary>
internal sealed record KvConfigurationRequest : IKvMessage;

/// <summary>Requests the description of the receiving node as a member. Answered by <see cref="KvMemberResponse"/>.</summary>
internal sealed record KvMemberRequest : IKvMessage;
