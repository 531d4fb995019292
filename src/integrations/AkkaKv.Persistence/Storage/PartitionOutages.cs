using System.Collections.Concurrent;
using AkkaKv.Api;

namespace AkkaKv.Persistence.Storage;

/// <summary>Lets a recovery fail at once if it needs a partition that is down while others serve.</summary>
/// <remarks>Akka runs 50 recoveries at a time. Those that waited for such a partition would keep all other actors from starting.</remarks>
internal sealed class PartitionOutages(IStrongStore store, string bucket, TimeProvider clock)
{
    private static readonly TimeSpan FailingMin = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ProbePause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan IdleMax = TimeSpan.FromSeconds(30);

    // Each has a running probe. The error is null until that has failed too.
    private readonly ConcurrentDictionary<int, KvError?> _ranges = new();
    private long _succeededAt;

    public void ThrowIfDown(string key)
    {
        if (!_ranges.IsEmpty && _ranges.GetValueOrDefault(Placement.RangeOf(bucket, key)) is { } error)
            throw AkkaKvException.From(error);
    }

    /// <remarks>Takes the result of each attempt, with the timestamp of the request's first one.</remarks>
    public void Observe(StrongStep step, KvError? error, long began)
    {
        if (error is null)
            _succeededAt = clock.GetTimestamp();
        else if (clock.GetElapsedTime(began, _succeededAt) > FailingMin)
            _ = ProbeAsync(Placement.RangeOf(bucket, step.Key.Span), new StrongRequest(bucket, [new StrongStep(StepKind.Get, step.Key)]));
    }

    private async Task ProbeAsync(int range, StrongRequest read)
    {
        if (!_ranges.TryAdd(range, null))
            return;
        try
        {
            while (clock.GetElapsedTime(_succeededAt) < IdleMax
                && (await store.ExecuteAsync(read, CancellationToken.None)).Error is { Code: not KvErrorCode.Busy } error)
            {
                _ranges[range] = error;
                await Task.Delay(ProbePause, clock, CancellationToken.None);
            }
        }
        finally
        {
            _ranges.TryRemove(range, out _);
        }
    }
}
