using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace AkkaKv.Api.Buckets;

/// <summary>Lets the transactions of one client take turns on a key, so that they do not conflict with each other.</summary>
/// <remarks>
/// The first reader of a key has the turn until its transaction ends. If it has not written the key, all callers share the key from
/// then on, until one of them writes it or has a conflict. The queues only save attempts. The commit alone keeps transactions
/// serializable, so a caller may always continue without its turn.
/// </remarks>
internal sealed class KeyQueues
{
    // A holder that has read nothing for this long may be waiting for one of its waiters, as in a nested transaction.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private static readonly ConditionalWeakTable<IAkkaKvClient, KeyQueues> OfClients = [];

    // Guards all queues and callers. A queue exists while a running transaction has read its key.
    private readonly Lock _gate = new();
    private readonly Dictionary<EntryKey, KeyQueue> _queues = [];

    public static KeyQueues Of(IAkkaKvClient client) => OfClients.GetValue(client, static _ => new KeyQueues());

    public Caller NewCaller() => new(this);

    /// <summary>A transaction, over all its attempts. Disposing it passes its turns on.</summary>
    internal sealed class Caller(KeyQueues owner) : IDisposable
    {
        private readonly Dictionary<EntryKey, KeyQueue> _joined = [];
        private readonly HashSet<EntryKey> _written = [];
        private readonly HashSet<EntryKey> _conflicts = [];
        private KeyQueue? _awaited;
        private long _activeAt;
        private TimeSpan _waited;
        private bool _hasEnded;

        /// <summary>Waits until the caller may read a key.</summary>
        public async Task EnterAsync(EntryKey key, CancellationToken cancellation)
        {
            long began = Stopwatch.GetTimestamp();
            if (Join(key) is not var (queue, place))
                return;
            try
            {
                while (!place.Value.Turn.Task.IsCompleted && KeepsWaiting(queue))
                {
                    await place.Value.Turn.Task.WaitAsync(Patience / 4, cancellation)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    cancellation.ThrowIfCancellationRequested();
                }
            }
            finally
            {
                lock (owner._gate)
                {
                    place.List?.Remove(place);
                    (_awaited, _activeAt, _waited) = (null, Stopwatch.GetTimestamp(), _waited + Stopwatch.GetElapsedTime(began));
                }
            }
        }

        /// <summary>The caller has written a key, or another client has done so since its read.</summary>
        public void NoteChanged(EntryKey key, bool isConflict)
        {
            lock (owner._gate)
            {
                (isConflict ? _conflicts : _written).Add(key);
                _joined.GetValueOrDefault(key)?.IsShared = false;
            }
        }

        /// <summary>Its time in queues since the last call.</summary>
        public TimeSpan TakeWaitedTime()
        {
            lock (owner._gate)
            {
                (TimeSpan waited, _waited) = (_waited, TimeSpan.Zero);
                return waited;
            }
        }

        public void Dispose()
        {
            lock (owner._gate)
            {
                _hasEnded = true;
                foreach ((EntryKey key, KeyQueue queue) in _joined)
                {
                    if (queue.Holder == this)
                        queue.PassOn(isShared: !_written.Contains(key));
                    if (--queue.Callers == 0)
                        owner._queues.Remove(key);
                }
            }
        }

        // Null if the caller need not wait.
        private (KeyQueue Queue, LinkedListNode<Waiter> Place)? Join(EntryKey key)
        {
            lock (owner._gate)
            {
                if (_hasEnded)
                    return null;
                KeyQueue queue = owner._queues.GetValueOrDefault(key) ?? (owner._queues[key] = new KeyQueue());
                queue.Callers += _joined.TryAdd(key, queue) ? 1 : 0;
                _activeAt = Stopwatch.GetTimestamp();
                queue.IsShared &= !_conflicts.Contains(key);
                if (queue.IsShared || (queue.Holder ??= this).WaitsFor(this))
                    return null;
                _awaited = queue;
                return (queue, queue.Waiters.AddLast(new Waiter(this, _conflicts.Contains(key))));
            }
        }

        // True also for the caller itself. The bound ends a cycle that the concurrent reads of one caller have closed.
        private bool WaitsFor(Caller other)
        {
            Caller? next = this;
            for (int hops = owner._queues.Count; next is not null && next != other && hops > 0; hops--)
                next = next._awaited?.Holder;
            return next == other;
        }

        private bool KeepsWaiting(KeyQueue queue)
        {
            lock (owner._gate)
            {
                if (queue.Holder is { } holder && Stopwatch.GetElapsedTime(holder._activeAt) < Patience)
                    return true;
                queue.IsShared = true;
                return false;
            }
        }

        /// <returns>False if its transaction has ended without awaiting this read.</returns>
        internal bool TryTakeTurn()
        {
            (_awaited, _activeAt) = (null, Stopwatch.GetTimestamp());
            return !_hasEnded;
        }
    }

    /// <param name="Caller">The transaction.</param>
    /// <param name="HadConflict">It needs the turn even if the others share the key.</param>
    private sealed record Waiter(Caller Caller, bool HadConflict)
    {
        public TaskCompletionSource Turn { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class KeyQueue
    {
        public LinkedList<Waiter> Waiters { get; } = [];

        /// <summary>The running transactions that have read the key, or wait for it.</summary>
        public int Callers { get; set; }

        public Caller? Holder { get; set; }

        /// <summary>A caller reads without waiting.</summary>
        public bool IsShared { get; set; }

        // The first waiter that needs the turn gets it. If the key is shared, those before it continue together.
        public void PassOn(bool isShared)
        {
            (Holder, IsShared) = (null, isShared);
            while (Holder is null && Waiters.First?.Value is { } next)
            {
                Waiters.RemoveFirst();
                if (next.Caller.TryTakeTurn() && (next.HadConflict || !isShared))
                    (Holder, IsShared) = (next.Caller, false);
                next.Turn.SetResult();
            }
        }
    }
}
