using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>Runs steps on strong keys or on a lock. Answered by <see cref="KvExecuteResponse"/>.</summary>
public sealed record KvExecute(StrongRequest Request) : IKvKeyRequest, IKvCorrelated
{
    // The numbers and tags of one step or result.
    private const int StepBytes = 40;

    // A frame has room for the overhead of so many steps.
    private const int StepsInFrame = 128;

    /// <summary>The key of the first step.</summary>
    public EntryKey Key => Request?.Steps is [{ } first, ..]
        ? new(first.Bucket ?? Request.Bucket ?? "", first.Key)
        : new(Request?.Bucket ?? "", default);

    /// <summary>As <see cref="KvGet.ValueBytesMax"/>, for the whole result.</summary>
    public int? ResultBytesMax { get; init; }

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };

    /// <summary>The bytes of a message beside its keys and values that count for its limit. A frame has room for the others.</summary>
    internal static long OverheadOf(int steps) => StepBytes * Math.Max(0, steps - StepsInFrame);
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
