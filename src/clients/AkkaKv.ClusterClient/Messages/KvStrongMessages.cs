using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>Runs steps on strong keys or on a lock. Answered by <see cref="KvExecuteResponse"/>.</summary>
public sealed record KvExecute(StrongRequest Request) : IKvKeyRequest, IKvCorrelated
{
    /// <summary>The key of the first step.</summary>
    public EntryKey Key => new(Request?.Bucket ?? "", Request?.Steps is [{ } first, ..] ? first.Key : default);

    /// <summary>As <see cref="KvGet.ValueBytesMax"/>, for the whole result.</summary>
    public int? ResultBytesMax { get; init; }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The response to <see cref="KvExecute"/>: a result or an error.</summary>
public sealed record KvExecuteResponse(StrongResult? Result, KvError? Error = null) : IKvCorrelated
{
    /// <summary>The key of the request. Every response of a node has it.</summary>
    public EntryKey? Key { get; init; }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}
