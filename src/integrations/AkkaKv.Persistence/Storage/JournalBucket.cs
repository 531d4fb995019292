using System.Text;
using AkkaKv.Api;
using Google.Protobuf;

namespace AkkaKv.Persistence.Storage;

/// <summary>A value and its version. An absent key has an empty message and the version 0.</summary>
internal readonly record struct Versioned<T>(T Value, long Version);

/// <summary>The strong bucket of a journal. A call repeats its request until the outcome is known, or it is cancelled.</summary>
internal sealed class JournalBucket(IStrongStore store, string bucket, TimeProvider clock, Action<string> warn)
{
    /// <summary>The requests that one operation sends at a time.</summary>
    public const int Parallelism = 16;

    private const byte FirstFormat = 1;
    private const byte CellFormat = 2;
    private const int ValueBytesMin = 256 << 10;
    private const int WriteBytesCap = 512 << 10;
    private const int KeyOverheadBytes = 64;
    private const int PauseMillisMax = 500;
    private const int QuietAttempts = 3;
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);
    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);
    private static readonly KvLimits DefaultLimits = new();

    private long _warnedAt;

    public TimeProvider Clock => clock;

    public string Name => bucket;

    /// <summary>The source of ids. A simulation has a seeded one.</summary>
    public Random Random { get; init; } = Random.Shared;

    public Scheduler Scheduler { get; init; } = Scheduler.Pool;

    public RestoreGuard Guard => LazyInitializer.EnsureInitialized(ref field, () => new RestoreGuard(this));

    public ChangeFeed Changes => LazyInitializer.EnsureInitialized(ref field, () => new ChangeFeed(this, store as IKeyWatcher));

    public BucketAccess Access { get; } = new(store, bucket, clock);

    /// <summary>The partitions that fail while others respond.</summary>
    public PartitionOutages Outages { get; } = new(store, bucket, clock);

    /// <exception cref="NotSupportedException">The client lists no keys.</exception>
    public IKeyLister Lister => store as IKeyLister
        ?? throw new NotSupportedException($"An erasure must list the tags, but {store.GetType().Name} is no {nameof(IKeyLister)}.");

    /// <summary>The error of the latest request; null if it has succeeded.</summary>
    public KvError? LastError { get; private set; }

    public int WriteBytesMax => WriteBytesOf(Limits);

    private KvLimits Limits => (store as IKeyValueStore)?.Limits ?? DefaultLimits;

    /// <summary>Half of a value. The rest is for the page before an event, and for Base64 over HTTP.</summary>
    /// <remarks>It is capped because a client's limit may exceed that of the nodes, which would then refuse the event's page.</remarks>
    public static int WriteBytesOf(KvLimits limits) => limits.ValueBytesMax >= ValueBytesMin
        ? Math.Min(limits.ValueBytesMax / 2, WriteBytesCap)
        : throw new InvalidOperationException(
            $"A journal needs values of at least {ValueBytesMin} bytes; found {limits.ValueBytesMax}. Raise Limits:ValueBytesMax, "
                + "or akka.remote.dot-netty.tcp.maximum-frame-size where Akka.Remote carries the requests.");

    public ulong NewId() => (ulong)Random.NextInt64(1, long.MaxValue);

    public Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> action) => Scheduler.ForEachAsync(items, action);

    public SharedJob Share(Func<Task> job) => new(job, Scheduler);

    public static bool IsFull(Exception failure) =>
        failure.GetBaseException() is AkkaKvException { Error.Code: KvErrorCode.InsufficientStorage };

    public void WarnNow(string text) => warn(text);

    /// <summary>Logs a warning, unless one was logged recently.</summary>
    public void Warn(string text)
    {
        if (_warnedAt != 0 && clock.GetElapsedTime(_warnedAt) <= WarningInterval)
            return;
        _warnedAt = clock.GetTimestamp();
        warn(text);
    }

    /// <summary>The key for a name of the user.</summary>
    /// <exception cref="ArgumentException">The name is empty, too long, or has half of a surrogate pair.</exception>
    public string KeyOf(string prefix, string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        string key = StreamNames.Of(prefix, name);

        // Each entry of a log or an index repeats the name, and their pages are sized for short ones.
        int length = key.Length - prefix.Length, max = Math.Min(Limits.KeyBytesMax, EntryKey.ShortNameBytesMax) - KeyOverheadBytes;
        return StrictUtf8.GetByteCount(name) > 0 && length <= max
            ? key
            : throw new ArgumentException($"A persistence id or tag must have 1 to {max} characters when percent-encoded; found {length}.");
    }

    public InvalidDataException Inconsistent(string key) => new(
        $"{bucket}/{key} is missing or does not fit the journal's other keys. Restore a backup of one instant "
            + "with --delete-others, and restart all processes that use the journal.");

    public async Task<Versioned<T>> GetAsync<T>(string key, CancellationToken cancellation)
        where T : IMessage, new() => Decode<T>(key, (await RunAsync(StepOf(StepKind.Get, key), cancellation)).Steps[0]);

    public Task PutAsync(string key, IMessage value, CancellationToken cancellation) => RunAsync(PutOf(key, value), cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) => RunAsync(StepOf(StepKind.Delete, key), cancellation);

    /// <summary>Returns whether the key is absent afterwards.</summary>
    public async Task<bool> DeleteAsync(string key, long version, CancellationToken cancellation) =>
        (await RunAsync(StepOf(StepKind.Delete, key) with { IfVersion = version }, cancellation)).Steps[0].Version == 0;

    /// <summary>Writes if the key has this version, and returns what it holds afterwards.</summary>
    /// <remarks>After a failure the write cannot take effect any more. But it may have done so, in an attempt without a reply.</remarks>
    public async Task<(bool Succeeded, Versioned<T> Current)> SwapAsync<T>(
        string key, long version, T value, CancellationToken cancellation)
        where T : IMessage, new()
    {
        StrongResult result = await RunAsync(PutOf(key, value) with { IfVersion = version }, cancellation);
        return (result.Succeeded, result.Succeeded ? new Versioned<T>(value, result.Steps[0].Version) : Decode<T>(key, result.Steps[0]));
    }

    /// <summary>Creates a key in one attempt. After false, that attempt may still take effect, but at most once.</summary>
    public async Task<bool> TryCreateAsync(string key, IMessage value, CancellationToken cancellation)
    {
        await Guard.CheckAsync(cancellation);
        KvResult<StrongResult> result = await Access.ExecuteAsync(PutOf(key, value) with { IfVersion = 0 }, cancellation);
        await Guard.CheckAsync(cancellation);
        return result.ValueOrDefault is { Succeeded: true };
    }

    /// <summary>Changes a value in place, unless the function returns false. The function may run again on its own result.</summary>
    public async Task<T> UpdateAsync<T>(string key, Func<T, bool> change, CancellationToken cancellation)
        where T : IMessage, new()
    {
        Versioned<T> current = await GetAsync<T>(key, cancellation);
        for (bool isStored = false; !isStored && change(current.Value);)
            (isStored, current) = await SwapAsync(key, current.Version, current.Value, cancellation);
        return current.Value;
    }

    public static StrongStep StepOf(StepKind kind, string key) => new(kind, Encoding.ASCII.GetBytes(key));

    private static StrongStep PutOf(string key, IMessage value)
    {
        byte[] bytes = new byte[1 + value.CalculateSize()];
        bytes[0] = value is Cell or LogEntry { SealedBucket.Length: > 0 } ? CellFormat : FirstFormat;
        value.WriteTo(bytes.AsSpan(1));
        return StepOf(StepKind.Put, key) with { Value = bytes };
    }

    private Versioned<T> Decode<T>(string key, StepResult found)
        where T : IMessage, new()
    {
        var value = new T();
        if (found.Version == 0)
            return new Versioned<T>(value, 0);
        if (found.Value.Span is not [(FirstFormat or CellFormat) and var format, .. var body])
            throw new InvalidDataException($"{bucket}/{key} does not have format 1 or 2. A newer release or another program wrote it.");
        if (format == FirstFormat && value is Cell cell)
            (cell.Content, cell.Revision) = (UnsafeByteOperations.UnsafeWrap(found.Value[1..]), (ulong)found.Version);
        else if (format == FirstFormat || value is Cell or LogEntry)
            value.MergeFrom(body);
        else
            throw new LogSealedException(seal: null);
        return new Versioned<T>(value, found.Version);
    }

    private async Task<StrongResult> RunAsync(StrongStep step, CancellationToken cancellation)
    {
        StrongResult result = await SendAsync(step, Guard, cancellation);
        await Guard.CheckAsync(cancellation);
        return result;
    }

    /// <remarks>The guard is checked before each attempt. Its own requests pass none.</remarks>
    public async Task<StrongResult> SendAsync(StrongStep step, RestoreGuard? guard, CancellationToken cancellation)
    {
        long began = clock.GetTimestamp();
        bool mayAppear = false;
        for (long attempt = 0; ; attempt++)
        {
            cancellation.ThrowIfCancellationRequested();
            if (guard is not null)
                await guard.CheckAsync(cancellation);
            KvResult<StrongResult> result = await Access.ExecuteAsync(step, cancellation);
            LastError = result.Error;
            Outages.Observe(step, result.Error, began);
            if (result.Error is not { } error)
                return result.Value;

            mayAppear |= error.Outcome == KvOutcome.Indeterminate;
            if (!mayAppear && error.Code == KvErrorCode.InsufficientStorage)
            {
                throw new AkkaKvUnavailableException(error with
                {
                    Detail = $"{error.Detail} Delete events, then restart the actors. Until {bucket} has migrated, deleting events "
                        + "needs space too, so free it outside that bucket.",
                });
            }

            if (!mayAppear && AkkaKvException.From(error) is not AkkaKvUnavailableException and var refusal)
                throw refusal;
            if (attempt >= QuietAttempts)
                Warn($"Persistent actors are waiting for {bucket}. {error.Detail}");
            await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(5 * attempt * attempt, PauseMillisMax)), clock, cancellation);
        }
    }
}
