using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client.Http;

/// <summary>A call that waits for a batch. Its result is null if it was not sent, and must go alone.</summary>
internal sealed class QueuedCall<T>(EntryKey key, byte[] entry, RequestOptions options, Deadline deadline)
    : TaskCompletionSource<KvResult<T>?>(TaskCreationOptions.RunContinuationsAsynchronously)
    where T : class
{
    public EntryKey Key => key;

    public byte[] Entry => entry;

    public RequestOptions Options => options;

    public Deadline Deadline => deadline;

    public Uri? Server { get; set; }

    /// <summary>The unsampled span of its caller; null for none.</summary>
    public Activity? Span { get; init; }

    public CancellationTokenRegistration CancelWith(CancellationToken cancellation) =>
        cancellation.UnsafeRegister(static (call, token) => ((QueuedCall<T>)call!).TrySetCanceled(token), this);
}

/// <summary>Forms batches from the calls that arrive while earlier batches are in flight. No call waits for a batch to fill.</summary>
internal sealed class BatchQueue<T>(AkkaKvClientOptions options, TimeProvider time, bool mayRepeatKeys)
    where T : class
{
    // A node reserves 64 KiB for each key of a read, and treats a larger body as a large write.
    private const int KeysMax = 64;
    private const int BodyBytesMax = 64 << 10;

    // Keeps one batch on the way while another is answered, and as few as that, so that they are large.
    private const int SendersMin = 2;

    // After this time without a response the waiting calls go alone, because the node of the batches may hang.
    private static readonly TimeSpan StallTime = TimeSpan.FromMilliseconds(25);

    private readonly Lock _lock = new();
    private readonly Queue<QueuedCall<T>> _waiting = new();
    private readonly HashSet<EntryKey> _taken = [];
    private readonly int _keysMax = Math.Min(KeysMax, options.ConnectionsPerEndpointMax);
    private readonly int _bytesMax = Math.Min(BodyBytesMax, options.Limits.ValueBytesMax);
    private int _senders;
    private long _batches;
    private bool _isWatched;

    public bool IsBusy => Volatile.Read(ref _senders) > 0;

    public bool Takes(byte[] entry) => entry.Length <= _bytesMax / 4;

    /// <param name="call">Gets its result from <paramref name="send"/>, or null.</param>
    /// <param name="send">The same for all calls.</param>
    public void Add(QueuedCall<T> call, Func<List<QueuedCall<T>>, Task> send)
    {
        lock (_lock)
        {
            _waiting.Enqueue(call);

            // Neither task may inherit the caller's span.
            if (_senders < SendersMin || (_waiting.Count >= _keysMax && _senders < options.Endpoints.Count))
            {
                _senders++;
                ThreadPool.UnsafeQueueUserWorkItem(static to => _ = to.Self.SendAllAsync(to.send), (Self: this, send), preferLocal: false);
            }

            if (!_isWatched)
            {
                _isWatched = true;
                ThreadPool.UnsafeQueueUserWorkItem(static queue => _ = queue.WatchAsync(), this, preferLocal: false);
            }
        }
    }

    /// <summary>Lets a call go alone, if it still has the time.</summary>
    public void Release(QueuedCall<T> call) =>
        call.TrySetResult(IsLate(call) ? KvResult<T>.Failure(ClientErrors.Queued) : (KvResult<T>?)null);

    private async Task SendAllAsync(Func<List<QueuedCall<T>>, Task> send)
    {
        while (Take() is { } batch)
        {
            Task sent = send(batch);
            await sent.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (sent.Exception is { InnerExceptions: var causes })
                batch.ForEach(call => call.TrySetException(causes));

            // The callers run first, so that their next calls are in the next batch.
            await Task.Yield();
        }
    }

    /// <returns>Null ends the sender.</returns>
    private List<QueuedCall<T>>? Take()
    {
        lock (_lock)
        {
            (List<QueuedCall<T>> batch, int bytes) = (new(Math.Min(_waiting.Count, _keysMax)), 1);
            _taken.Clear();
            while (batch.Count < _keysMax && _waiting.TryPeek(out QueuedCall<T>? next) && bytes + next.Entry.Length < _bytesMax)
            {
                if (!Joins(_waiting.Dequeue(), batch))
                {
                    Release(next);
                    continue;
                }

                batch.Add(next);
                bytes += next.Entry.Length + 1;
            }

            _batches++;
            if (batch.Count > 1)
                return batch;
            batch.ForEach(Release);
            _senders--;
            return null;
        }
    }

    private bool Joins(QueuedCall<T> call, List<QueuedCall<T>> batch) => !call.Task.IsCompleted && !IsLate(call)
        && (batch.Count == 0 || call.Options == batch[0].Options) && (mayRepeatKeys || _taken.Add(call.Key));

    private bool IsLate(QueuedCall<T> call) => call.Deadline.Left < options.LeastForAttempt;

    private async Task WatchAsync()
    {
        for (bool hasCalls = true; hasCalls;)
        {
            long before = Interlocked.Read(ref _batches);
            await Task.Delay(StallTime, time).ConfigureAwait(false);
            lock (_lock)
            {
                while (_batches == before && _waiting.TryDequeue(out QueuedCall<T>? call))
                    Release(call);
                hasCalls = _isWatched = _waiting.Count > 0;
            }
        }
    }
}
