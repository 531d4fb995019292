using AkkaKv.Api.Spelling;
using AkkaKv.Api.Structures;

namespace AkkaKv.Api.Strong;

/// <summary>The keys and locks of one strong bucket. Each call takes effect at one instant. See docs/concepts/strong.md.</summary>
/// <remarks>
/// <c>ifVersion</c> is the version that the key must have: 0 for an absent key, and null for any. A write with an <c>id</c> runs at
/// most once, so it can be repeated after <see cref="KvOutcome.Indeterminate"/>. A condition that does not hold is no error.
/// </remarks>
public interface IStrongBucket
{
    /// <summary>Runs steps at one instant: all of them, or none.</summary>
    ValueTask<KvResult<StrongResult>> ExecuteAsync(
        IReadOnlyList<StrongStep> steps, string? id = null, CancellationToken cancellationToken = default);

    /// <summary>Waits in line for a lock, and renews its lease until the result is disposed.</summary>
    /// <returns>
    /// When <see cref="LockOptions.Wait"/> has passed: <see cref="KvErrorCode.PreconditionFailed"/> if the lock is taken, else the
    /// error of the last request.
    /// </returns>
    ValueTask<KvResult<HeldLock>> LockAsync(string name, LockOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Reads a key. An absent one has the version 0.</summary>
    async ValueTask<KvResult<StepResult>> GetAsync(string key, CancellationToken cancellationToken = default) =>
        (await ExecuteAsync([StepOf(StepKind.Get, key)], id: null, cancellationToken).ConfigureAwait(false))
        .TryGetValue(out StrongResult? result, out KvError? error) ? result.Steps[0] : error;

    /// <summary>Writes a key.</summary>
    ValueTask<KvResult<StrongResult>> PutAsync(
        string key, ReadOnlyMemory<byte> value, long? ifVersion = null, string? id = null, CancellationToken cancellationToken = default) =>
        ExecuteAsync([StepOf(StepKind.Put, key) with { Value = value, IfVersion = ifVersion }], id, cancellationToken);

    /// <summary>Writes a key if it is absent.</summary>
    ValueTask<KvResult<StrongResult>> CreateAsync(
        string key, ReadOnlyMemory<byte> value, string? id = null, CancellationToken cancellationToken = default) =>
        PutAsync(key, value, ifVersion: 0, id, cancellationToken);

    /// <summary>Deletes a key.</summary>
    ValueTask<KvResult<StrongResult>> DeleteAsync(
        string key, long? ifVersion = null, string? id = null, CancellationToken cancellationToken = default) =>
        ExecuteAsync([StepOf(StepKind.Delete, key) with { IfVersion = ifVersion }], id, cancellationToken);

    /// <summary>Subtracts from a whole number or a counter if it is at least the amount. The step's value is the new number.</summary>
    ValueTask<KvResult<StrongResult>> DecrementAsync(
        string key, long amount = 1, string? id = null, CancellationToken cancellationToken = default) =>
        ExecuteAsync([StepOf(StepKind.Decrement, key) with { Amount = amount }], id, cancellationToken);

    /// <summary>Changes a structured value. The step's value has the results of the operations.</summary>
    /// <exception cref="ArgumentException">The update has a context.</exception>
    ValueTask<KvResult<StrongResult>> UpdateAsync(
        string key, Update update, long? ifVersion = null, CancellationToken cancellationToken = default) => update.Context is null
        ? ExecuteAsync(
            [StepOf(StepKind.Put, key) with { Value = update.ToPut().Value, ContentType = ContentTypes.Update, IfVersion = ifVersion }],
            update.Id,
            cancellationToken)
        : throw new ArgumentException($"The update must have no context. Use {nameof(ifVersion)}.", nameof(update));

    private static StrongStep StepOf(StepKind kind, string key) => new(kind, StrictText.Encode(key));
}

/// <summary>Finds the strong buckets of a store.</summary>
public static class StrongBuckets
{
    /// <summary>The bucket of locks for which no other one is named.</summary>
    public const string Locks = "strong:locks";

    /// <summary>The bucket with a name such as <c>strong:tickets</c>. It sends nothing: a bucket exists when it is used.</summary>
    public static IStrongBucket StrongBucket(this IStrongStore store, string name) => store.StrongBucket(name, TimeProvider.System);

    /// <summary>The same with another clock for leases.</summary>
    public static IStrongBucket StrongBucket(this IStrongStore store, string name, TimeProvider clock) => new Named(store, name, clock);

    private sealed class Named(IStrongStore store, string bucket, TimeProvider clock) : IStrongBucket
    {
        public ValueTask<KvResult<StrongResult>> ExecuteAsync(
            IReadOnlyList<StrongStep> steps, string? id, CancellationToken cancellationToken) =>
            store.ExecuteAsync(new StrongRequest(bucket, steps) { Id = id }, cancellationToken);

        public ValueTask<KvResult<HeldLock>> LockAsync(string name, LockOptions? options, CancellationToken cancellationToken) =>
            new LockOwner(this, name, options ?? new LockOptions(), clock).AcquireAsync(cancellationToken);
    }
}
