using Akka;
using Akka.Streams.Dsl;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Streams;

/// <summary>Akka.Streams on any client. See docs/using/akka.md.</summary>
public static class KvStreams
{
    private const int ParallelismMax = 1024;

    /// <summary>The events of <see cref="KeyWatches.WatchAsync"/>. It polls only on demand, and continues through outages.</summary>
    /// <remarks>A consumer that falls behind the nodes' buffers or the history receives <see cref="KeyEventKind.Lost"/>.</remarks>
    public static Source<KeyEvent, NotUsed> ChangeSource(this IKeyWatcher watcher, WatchQuery query)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        ArgumentNullException.ThrowIfNull(query);
        return Source.From(() => new ResumingWatcher(watcher).WatchAsync(query, CancellationToken.None));
    }

    /// <summary>Runs writes, and emits their responses in the same order. Writes of one key run one after the other.</summary>
    /// <param name="store">The client.</param>
    /// <param name="parallelism">The most writes under way, 1 to 1,024.</param>
    public static Flow<IKvWriteRequest, KvWriteResponse, NotUsed> WriteFlow(this IKeyValueStore store, int parallelism = 64)
    {
        ArgumentNullException.ThrowIfNull(store);
        ArgumentOutOfRangeException.ThrowIfLessThan(parallelism, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(parallelism, ParallelismMax);
        return Flow.Create<IKvWriteRequest>().StatefulSelectMany(Begin).SelectAsync(parallelism, static start => start());

        // Each run of the stream has its own window. SelectAsync keeps the order, so the writes before the window have ended.
        Func<IKvWriteRequest, IEnumerable<Func<Task<KvWriteResponse>>>> Begin()
        {
            var window = new Queue<(EntryKey Key, Task Ended)>();
            return write => [() =>
            {
                Task<KvWriteResponse> running = WriteAsync(store, write, window.LastOrDefault(one => one.Key == write.Key).Ended);
                window.Enqueue((write.Key, running));
                if (window.Count > parallelism)
                    window.Dequeue();
                return running;
            }];
        }
    }

    /// <summary>Like <see cref="WriteFlow"/>. Its task has the number of writes once all are acknowledged.</summary>
    /// <remarks>The first error fails the stream with an <see cref="AkkaKvException"/>. Writes under way may still take effect.</remarks>
    public static Sink<IKvWriteRequest, Task<long>> WriteSink(this IKeyValueStore store, int parallelism = 64) =>
        store.WriteFlow(parallelism).ToMaterialized(
            Sink.Aggregate<KvWriteResponse, long>(
                0, static (count, response) => response.Error is { } error ? throw AkkaKvException.From(error) : count + 1),
            Keep.Right);

    private static async Task<KvWriteResponse> WriteAsync(IKeyValueStore store, IKvWriteRequest write, Task? earlier)
    {
        await (earlier ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        KvResult<WriteReceipt> result = write switch
        {
            KvPut put => await store.PutAsync(put.Key, put.PutAt(store.Clock.GetUtcNow()), put.Options),
            KvDelete delete => await store.DeleteAsync(delete.Key, delete.Context, delete.Options),
            _ => throw new ArgumentException($"A write must be a KvPut or a KvDelete; found {write.GetType().Name}.", nameof(write)),
        };
        return KvWriteResponse.Of(result) with { Key = write.Key, CorrelationId = write.CorrelationId };
    }
}
