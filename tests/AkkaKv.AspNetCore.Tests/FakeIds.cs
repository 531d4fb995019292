using AkkaKv.Api;

namespace AkkaKv.AspNetCore.Tests;

/// <summary>Counts up from the largest 63-bit numbers, so that a reader that loses digits is noticed.</summary>
internal sealed class FakeIds : IIdService
{
    private long _next = long.MaxValue - 100_000;

    public KvResult<IdBatch>? Answer { get; init; }

    public ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count, CancellationToken cancellationToken) =>
        new(Answer ?? new IdBatch([.. Enumerable.Range(0, count).Select(_ => $"{_next++}")]));

    public ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken) =>
        new(new SnowflakeInfo(id, new DateTimeOffset(2027, 1, 2, 3, 4, 5, 678, TimeSpan.Zero), 1, 2, 3));

    public ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken) =>
        new(new ClientLease(960, nowMillis - 1, nowMillis + 60_000, 15_000, new IdLayoutInfo(0, 41, 5, 5, 12, 0)));

    public ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken) =>
        new(new ClientRelease(Released: true));
}
