using System.Reflection;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;

namespace AkkaKv.Extensions.Tests.Buckets;

public sealed class BucketFailureTests
{
    [Theory]
    [InlineData(KvErrorCode.PreconditionFailed, KvOutcome.NotAttempted, typeof(AkkaKvConflictException), 3)]
    [InlineData(KvErrorCode.TooManySiblings, KvOutcome.NotAttempted, typeof(AkkaKvConflictException), 3)]
    [InlineData(KvErrorCode.TooManySiblings, KvOutcome.Indeterminate, typeof(AkkaKvIndeterminateException), 1)]
    [InlineData(KvErrorCode.Forbidden, KvOutcome.Indeterminate, typeof(AkkaKvIndeterminateException), 1)]
    [InlineData(KvErrorCode.Forbidden, KvOutcome.NotAttempted, typeof(AkkaKvAccessException), 1)]
    [InlineData(KvErrorCode.InsufficientStorage, KvOutcome.NotAttempted, typeof(AkkaKvUnavailableException), 1)]
    [InlineData(KvErrorCode.InvalidMetadata, KvOutcome.NotAttempted, typeof(AkkaKvRequestException), 1)]
    public async Task An_update_runs_again_only_after_a_conflict(KvErrorCode code, KvOutcome outcome, Type thrown, int expected)
    {
        IAkkaKvClient client = DispatchProxy.Create<IAkkaKvClient, FailingWrites>();
        ((FailingWrites)client).Error = new KvError(code, "It failed.", outcome);
        int runs = 0;
        IBucket<int> bucket = client.Bucket<int>("bucket", new() { AttemptsMax = 3 });
        await Assert.ThrowsAsync(thrown, async () => await bucket.UpdateAsync("key", _ => ++runs));
        runs.ShouldBe(expected);
    }

    [Fact]
    public void Last_write_wins_takes_the_latest_value() => ConflictResolver.LastWriteWins<int>()
        .Resolve([new(1, DateTimeOffset.MinValue), new(2, DateTimeOffset.MaxValue), new(3, DateTimeOffset.UnixEpoch)]).ShouldBe(2);

    public class FailingWrites : DispatchProxy
    {
        public KvError Error { get; set; } = null!;

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name == nameof(IAkkaKvClient.GetAsync)
            ? new ValueTask<KvResult<EntrySnapshot>>(new EntrySnapshot([], Context: null, Quorum: null))
            : new ValueTask<KvResult<WriteReceipt>>(Error);
    }
}
