using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Persistence.Storage;
using Google.Protobuf;

namespace AkkaKv.Persistence.Tests.Storage;

/// <summary>Strong keys in memory.</summary>
internal sealed class FakeStore
{
    public static readonly KvError Unknown = new(KvErrorCode.QuorumNotReached, "No reply.", KvOutcome.Indeterminate, Retryable: true);

    private readonly Lock _gate = new();

    public ConcurrentDictionary<string, StepResult> Keys { get; } = new();

    public long Requests { get; private set; }

    public static string KeyOf(StrongStep step) => Encoding.ASCII.GetString(step.Key.Span);

    /// <summary>Whether the step commits changes of actors to a log.</summary>
    public static bool IsEntry(StrongStep step) => step.Key.Span.StartsWith("logs/"u8) && step.Value.Span.IndexOf("events/"u8) >= 0;

    public static Change Append(string id, long lowest, int count, string text, params string[] tags) => new()
    {
        Stream = StreamNames.Events + id,
        Lowest = lowest,
        Highest = lowest + count - 1,
        Events =
        {
            Enumerable.Range(0, count).Select(index =>
                new StoredEvent { PersistenceId = id, SequenceNr = lowest + index, Payload = PayloadOf(text), Tags = { tags } }),
        },
    };

    public static Payload PayloadOf(string text) => new() { Serializer = 9, Manifest = "m", Data = ByteString.CopyFromUtf8(text) };

    public static string TextOf(StoredEvent stored) => $"{stored.PersistenceId} {stored.SequenceNr} {stored.Payload?.Data.ToStringUtf8()}";

    public static async Task<string[]> ReadAsync(IEventReader events, string stream, long from = 0, long to = long.MaxValue) =>
        await events.QueryAsync(stream, from, to, refresh: null, CancellationToken.None).Select(TextOf).ToArrayAsync();

    public KvResult<StrongResult> Run(StrongStep step)
    {
        lock (_gate)
        {
            Requests++;
            StepResult found = Keys.GetValueOrDefault(KeyOf(step)) ?? new StepResult(0);
            if (step.Kind == StepKind.Get || (step.IfVersion ?? found.Version) != found.Version)
                return new StrongResult(step.Kind == StepKind.Get, [found]);
            if (step.Kind == StepKind.Put)
                Keys[KeyOf(step)] = new StepResult(Requests) { Value = step.Value };
            else
                Keys.TryRemove(KeyOf(step), out _);
            return new StrongResult(Succeeded: true, [new StepResult(step.Kind == StepKind.Put ? Requests : 0)]);
        }
    }

    /// <summary>The bucket of one process, whose requests, but for those of markers, pass through a function.</summary>
    public JournalBucket Connect(Func<StrongStep, Task<KvResult<StrongResult>>>? send = null) =>
        new(new Link(step => send is null || step.Key.Span[0] == '.' ? Task.FromResult(Run(step)) : send(step)), "strong:test", new InstantTimers(), static _ => { });

    public FirstLayoutWriter Open(JournalLayout layout, Func<StrongStep, Task<KvResult<StrongResult>>>? send = null) =>
        new(Connect(send), layout);

    internal sealed class Link(Func<StrongStep, Task<KvResult<StrongResult>>> send) : IStrongStore, IKeyLister
    {
        public FakeStore? Listed { get; init; }

        public ValueTask<KvResult<KeyList>> ListKeysAsync(KeyQuery query, CancellationToken cancellationToken) => new(new KeyList(
            [.. Listed!.Keys.Keys.Select(key => EntryKey.FromText(query.Bucket, key)).Where(key => query.Includes(key.Name.Span))], null));

        public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken) =>
            new(send(request.Steps.Single()));
    }

    private sealed class InstantTimers : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ThreadPool.QueueUserWorkItem(callback.Invoke, state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, period);
        }
    }
}
