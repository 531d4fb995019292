using AkkaKv.Api;

namespace AkkaKv.ClusterClient.Messages;

/// <summary>Calls <see cref="IWorkerLeaseService.LeaseWorkerAsync"/>. Answered by <see cref="KvWorkerResponse"/>.</summary>
internal sealed record KvLeaseWorker(Guid Holder, long NowMillis) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>Calls <see cref="IWorkerLeaseService.ReleaseWorkerAsync"/>. Answered by <see cref="KvWorkerResponse"/>.</summary>
internal sealed record KvReleaseWorker(Guid Holder, long LastMillis) : IKvCorrelated
{
    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}

/// <summary>The response to <see cref="KvLeaseWorker"/> and <see cref="KvReleaseWorker"/>.</summary>
/// <param name="Lease">Null after a release or an error.</param>
/// <param name="Released">Whether a release ended a lease.</param>
/// <param name="Error">Why the request failed; null when it succeeded.</param>
internal sealed record KvWorkerResponse(ClientLease? Lease, bool Released = false, KvError? Error = null) : IKvCorrelated
{
    /// <summary>The response to a request that failed.</summary>
    public static KvWorkerResponse Failed(KvError error) => new(Lease: null, Error: error);

    /// <inheritdoc/>
    public string? CorrelationId { get; init => field = Correlation.Checked(value); }

    IKvCorrelated IKvCorrelated.WithCorrelationId(string? id) => this with { CorrelationId = id };
}
