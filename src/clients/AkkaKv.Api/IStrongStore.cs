using System.Text.Json.Serialization;

namespace AkkaKv.Api;

/// <summary>The linearizable keys and locks of strong buckets. See docs/concepts/strong.md.</summary>
public interface IStrongStore
{
    /// <summary>Runs all steps of a request at one instant, or none of them.</summary>
    /// <returns>
    /// A condition that does not hold is no error: see <see cref="StrongResult.Succeeded"/>. After an error that is
    /// <see cref="KvOutcome.Indeterminate"/>, repeat the request with the same <see cref="StrongRequest.Id"/>.
    /// </returns>
    ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken = default);
}

/// <summary>Steps on strong keys. Those with the same bucket and <c>{tag}</c> cost one write together; others are a transaction.</summary>
/// <param name="Bucket">A name that starts with <c>strong:</c>, for the steps that name no bucket.</param>
/// <param name="Steps">1 to <see cref="StepsMax"/>. Each sees the effects of those before it.</param>
public sealed record StrongRequest(string Bucket, IReadOnlyList<StrongStep> Steps)
{
    /// <summary>The largest number of steps.</summary>
    public const int StepsMax = 1000;

    /// <summary>The longest id, and the longest name of a lock's owner. Both are visible ASCII.</summary>
    public const int NameCharsMax = 128;

    /// <summary>The time for which a key remembers an id, by the nodes' wall clocks.</summary>
    public static TimeSpan IdLifetime { get; } = TimeSpan.FromMinutes(1);

    /// <summary>A write with a known id does not run again, and has the outcome of its first run. Null for none.</summary>
    public string? Id { get; init; }

    /// <summary>More than zero and at most one minute; null for the node's default.</summary>
    public TimeSpan? Timeout { get; init; }

    /// <summary>As in <see cref="RequestOptions"/>; all keys with one tag are one object. Ignored by writes.</summary>
    public long ObjectBytesMax { get; init; }

    /// <summary>True when no step changes anything.</summary>
    public bool IsRead => Steps.All(static step => step.Kind is StepKind.Get or StepKind.Keys or StepKind.Inspect or StepKind.Check);

    /// <summary>True when all steps concern locks. The owner identifies such a request, so it may be repeated.</summary>
    internal bool IsOfLocks => Steps.All(static step => step is { IsOfLock: true });

    internal TimeSpan WaitTime => Steps is [{ } only] ? only.WaitTime : TimeSpan.Zero;

    internal EntryKey KeyOf(StrongStep step) => new(step.Bucket ?? Bucket, step.Key);

    /// <summary>The same request in the bucket of its first step. Only the steps in other buckets name theirs.</summary>
    internal StrongRequest InFirstBucket()
    {
        if (Steps.All(static step => step.Bucket is null))
            return this;
        string first = Steps[0].Bucket ?? Bucket;
        return this with
        {
            Bucket = first,
            Steps = [.. Steps.Select(step => step with { Bucket = (step.Bucket ?? Bucket) == first ? null : step.Bucket ?? Bucket })],
        };
    }

    // A tick remains, because only an inspection that waits may have an owner. An invalid time remains for its error.
    internal StrongRequest WaitingAtMost(TimeSpan time) => WaitTime > time && WaitTime <= StrongStep.WaiterLeaseMax
        ? this with { Steps = [Steps[0] with { WaitTime = new TimeSpan(Math.Max(1, time.Ticks)) }] }
        : this;
}

/// <summary>What a step does. The numbers travel between nodes.</summary>
[JsonConverter(typeof(EnumTextConverter<StepKind>))]
public enum StepKind
{
    /// <summary>Reads a key.</summary>
    Get = 0,

    /// <summary>Writes a key. With the content type of an update it runs an update on the key's structured value.</summary>
    Put = 1,

    /// <summary>Deletes a key.</summary>
    Delete = 2,

    /// <summary>Lists the keys that have the tag of the step's key.</summary>
    Keys = 3,

    /// <summary>Takes a lock. For its holder this is a renewal. It must be the only step.</summary>
    Acquire = 4,

    /// <summary>Starts the holder's lease again. It fails for any other owner.</summary>
    Renew = 5,

    /// <summary>Ends the owner's lease or wait, if it has one.</summary>
    Release = 6,

    /// <summary>Reads a lock, at once or after a <see cref="StrongStep.WaitTime"/>.</summary>
    Inspect = 7,

    /// <summary>Requires <see cref="StrongStep.IfVersion"/> of a key, and does not return its value.</summary>
    Check = 8,

    /// <summary>Subtracts <see cref="StrongStep.Amount"/> from a whole number or a counter. It fails if the key has less.</summary>
    Decrement = 9,
}

/// <summary>One step of a request. Properties that do not apply to its kind must have their defaults.</summary>
/// <param name="Kind">What it does.</param>
/// <param name="Key">The name of a key or of a lock. A key and a lock may have the same name.</param>
public sealed record StrongStep(StepKind Kind, ReadOnlyMemory<byte> Key)
{
    /// <summary>The longest lease.</summary>
    public static TimeSpan LeaseMax { get; } = TimeSpan.FromHours(1);

    /// <summary>A waiter loses its place when it does not repeat its step for this long, or for its lease if that is shorter.</summary>
    public static TimeSpan WaiterLeaseMax { get; } = TimeSpan.FromSeconds(5);

    /// <summary>A strong bucket in place of the request's; null for that one.</summary>
    public string? Bucket { get; init; }

    /// <summary>For a step on one key: the version that the key must have, or 0 if it must be absent. Null for any.</summary>
    public long? IfVersion { get; init; }

    /// <summary>For put, delete and decrement: fails if the key was written with a larger token. Null skips the check.</summary>
    /// <remarks>A key forgets its token when it is deleted or expires.</remarks>
    public long? FencingToken { get; init; }

    /// <summary>For put: the bytes.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>For put: the type of the bytes; null for none.</summary>
    public string? ContentType { get; init; }

    /// <summary>For put: when the value expires by the nodes' wall clocks; null for never.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>For decrement: 1 or more. An absent key counts as 0.</summary>
    public long Amount { get; init; }

    /// <summary>For acquire, renew, release and an inspect that waits: a name that is new for each acquisition.</summary>
    public string? Owner { get; init; }

    /// <summary>For acquire: the time to live, from 1 ms to <see cref="LeaseMax"/>. Count it from before the request is sent.</summary>
    public TimeSpan Lease { get; init; }

    /// <summary>For acquire: if it fails, the owner takes a place in the lock's queue, or keeps its place.</summary>
    public bool Waits { get; init; }

    /// <summary>For put: when a copied value was first written; null for now. A later time counts as now.</summary>
    internal DateTimeOffset? WrittenAt { get; init; }

    /// <inheritdoc cref="PutRequest.HasStoredExpiry"/>
    internal bool HasStoredExpiry { get; init; }

    /// <summary>For get: reads this part instead of the value.</summary>
    internal PartQuery? Part { get; init; }

    /// <summary>For inspect, as the only step: it first waits up to this time until the lock is free for the owner.</summary>
    /// <remarks>At most <see cref="WaiterLeaseMax"/>, beside the timeout. The wait may end early. It keeps no place in the queue.</remarks>
    public TimeSpan WaitTime { get; init; }

    internal bool IsOfLock => Kind is >= StepKind.Acquire and <= StepKind.Inspect;

    internal bool WritesKey => Kind is StepKind.Put or StepKind.Delete or StepKind.Decrement;
}

/// <summary>The outcome of a request.</summary>
/// <param name="Succeeded">False when a condition did not hold. Then no key was changed, and the results show what is there.</param>
/// <param name="Steps">One result for each step.</param>
public sealed record StrongResult(bool Succeeded, IReadOnlyList<StepResult> Steps);

/// <summary>A key or a lock after a step.</summary>
/// <param name="Version">
/// The key's version or the holder's fencing token; 0 for an absent key or a free lock. Each new one is larger than all earlier ones.
/// </param>
public sealed record StepResult(long Version)
{
    /// <summary>The value that was read, the results of an update as a JSON array, or the number after a decrement. Else empty.</summary>
    public ReadOnlyMemory<byte> Value { get; init; }

    /// <summary>The type of a value that was read.</summary>
    public string? ContentType { get; init; }

    /// <summary>When a value that was read was written.</summary>
    public DateTimeOffset? WrittenAt { get; init; }

    /// <summary>When a value that was read expires.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The owner that holds the lock.</summary>
    public string? Holder { get; init; }

    /// <summary>The waiters before the step's owner; all waiters if it is not among them.</summary>
    public int Waiters { get; init; }

    /// <summary>The result of <see cref="StepKind.Keys"/>.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Keys { get; init; } = [];

    /// <summary>The result of <see cref="StrongStep.Part"/>.</summary>
    internal ValuePart? Part { get; init; }
}
