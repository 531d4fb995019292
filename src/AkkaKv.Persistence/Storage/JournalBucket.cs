using System.Text;
using AkkaKv.Api;
using Google.Protobuf;

namespace AkkaKv.Persistence.Storage;

/// <summary>A value and its version. An absent key has an empty message and the version 0.</summary>
internal readonly record struct Versioned<T>(T Value, long Version);

/// <summary>The strong bucket of a journal. Each call repeats its request until the outcome is known, or it is cancelled.</summary>
internal sealed class JournalBucket(IStrongStore store, string bucket, TimeProvider clock, Action<string> warn)
{
    /// <summary>The requests that one operation sends at a time.</summary>
    public const int Parallelism = 16;

    private const byte Format = 1;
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

    public static ulong NewId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    public static Task ForEachAsync<T>(IEnumerable<T> items, Func<T, Task> action) => Parallel.ForEachAsync(
        items, new ParallelOptions { MaxDegreeOfParallelism = Parallelism }, (item, _) => new ValueTask(action(item)));

    /// <summary>The key for a name of the user.</summary>
    /// <exception cref="ArgumentException">The name is empty, too long, or has half of a surrogate pair.</exception>
    public string KeyOf(string prefix, string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        string key = StreamNames.Of(prefix, name);
        int length = key.Length - prefix.Length, max = Limits.KeyBytesMax - KeyOverheadBytes;
        return StrictUtf8.GetByteCount(name) > 0 && length <= max
            ? key
            : throw new ArgumentException($"A persistence id or tag must have 1 to {max} characters when percent-encoded; found {length}.");
    }

    public InvalidDataException Inconsistent(string key) => new(
        $"{bucket}/{key} is missing or does not fit the journal's other keys. Restore a backup that was made while no actor persisted, "
            + "with --delete-others, and restart all processes that use the journal.");

    public async Task<Versioned<T>> GetAsync<T>(string key, CancellationToken cancellation)
        where T : IMessage, new() => Decode<T>(key, (await RunAsync(StepOf(StepKind.Get, key), cancellation)).Steps[0]);

    public Task PutAsync(string key, IMessage value, CancellationToken cancellation) => RunAsync(PutOf(key, value), cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) => RunAsync(StepOf(StepKind.Delete, key), cancellation);

    /// <summary>Writes if the key has this version, and returns what it holds afterwards.</summary>
    /// <remarks>After a failure the write cannot take effect any more. But it may have done so, in an attempt without a reply.</remarks>
    public async Task<(bool Succeeded, Versioned<T> Current)> SwapAsync<T>(
        string key, long version, T value, CancellationToken cancellation)
        where T : IMessage, new()
    {
        StrongResult result = await RunAsync(PutOf(key, value) with { IfVersion = version }, cancellation);
        return (result.Succeeded, result.Succeeded ? new Versioned<T>(value, result.Steps[0].Version) : Decode<T>(key, result.Steps[0]));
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

    private static StrongStep StepOf(StepKind kind, string key) => new(kind, Encoding.ASCII.GetBytes(key));

    private static StrongStep PutOf(string key, IMessage value)
    {
        byte[] bytes = new byte[1 + value.CalculateSize()];
        bytes[0] = Format;
        value.WriteTo(bytes.AsSpan(1));
        return StepOf(StepKind.Put, key) with { Value = bytes };
    }

    private Versioned<T> Decode<T>(string key, StepResult found)
        where T : IMessage, new()
    {
        var value = new T();
        if (found.Value.Span is [Format, .. var body])
            value.MergeFrom(body);
        else if (found.Version != 0)
            throw new InvalidDataException($"{bucket}/{key} does not have format {Format}. A newer release or another program wrote it.");
        return new Versioned<T>(value, found.Version);
    }

    private async Task<StrongResult> RunAsync(StrongStep step, CancellationToken cancellation)
    {
        var request = new StrongRequest(bucket, [step]);
        bool mayAppear = false;
        for (long attempt = 0; ; attempt++)
        {
            cancellation.ThrowIfCancellationRequested();
            KvResult<StrongResult> result = await store.ExecuteAsync(request, cancellation);
            LastError = result.Error;
            if (result.Error is not { } error)
                return result.Value;

            mayAppear |= error.Outcome == KvOutcome.Indeterminate;
            if (!mayAppear && error.Code == KvErrorCode.InsufficientStorage)
            {
                throw new AkkaKvUnavailableException(error with
                {
                    Detail = $"{error.Detail} Deleting events needs space too, so free it outside {bucket}, then restart the actors.",
                });
            }

            if (!mayAppear && AkkaKvException.From(error) is not AkkaKvUnavailableException and var refusal)
                throw refusal;
            if (attempt >= QuietAttempts && clock.GetElapsedTime(_warnedAt) > WarningInterval)
            {
                _warnedAt = clock.GetTimestamp();
                warn($"Persistent actors are waiting for {bucket}. {error.Detail}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(Math.Min(5 * attempt * attempt, PauseMillisMax)), clock, cancellation);
        }
    }
}
