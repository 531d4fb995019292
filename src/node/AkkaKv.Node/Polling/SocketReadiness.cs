using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Threading.Tasks.Sources;
using AkkaKv.Core.Kernel;
using AkkaKv.Serving;

namespace AkkaKv.Node.Polling;

/// <inheritdoc cref="ISocketReadiness"/>
/// <remarks>
/// Invariant: the socket is in the epoll instance while its reader waits. It stays there between two waits, which saves two system calls
/// for each receive. It leaves when bytes arrive for a reader that does not wait, because these would end every wait of the loop.
/// </remarks>
/// <param name="registered">The sockets of the loop. This one removes itself.</param>
internal sealed class SocketReadiness(Epoll epoll, SafeHandle socket, uint id, ConcurrentDictionary<uint, SocketReadiness> registered)
    : ISocketReadiness, IValueTaskSource
{
    private readonly Lock _gate = new();
    private ManualResetValueTaskSourceCore<bool> _wait;
    private bool _isWaiting;
    private bool _isWatched;
    private bool _isDisposed;

    /// <inheritdoc/>
    public ValueTask WaitAsync()
    {
        lock (_gate)
        {
            Invariant.Require(!_isWaiting, "a socket has one reader");
            _isWatched = _isWatched || (!_isDisposed && epoll.TryAdd(socket, id));
            if (!_isWatched)
                return default;
            _isWaiting = true;
            _wait.Reset();
            return new ValueTask(this, _wait.Version);
        }
    }

    /// <summary>Continues the reader on this thread.</summary>
    public void OnReadable()
    {
        lock (_gate)
        {
            if (!_isWaiting)
            {
                Unwatch();
                return;
            }

            _isWaiting = false;
        }

        _wait.SetResult(true);
    }

    /// <inheritdoc/>
    public void EndWait()
    {
        lock (_gate)
        {
            if (_isWaiting)
                ThreadPool.UnsafeQueueUserWorkItem(static self => self._wait.SetResult(true), this, preferLocal: false);
            _isWaiting = false;
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            Unwatch();
        }

        EndWait();
        registered.TryRemove(KeyValuePair.Create(id, this));
    }

    void IValueTaskSource.GetResult(short token) => _wait.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) => _wait.GetStatus(token);

    void IValueTaskSource.OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _wait.OnCompleted(continuation, state, token, flags);

    private void Unwatch()
    {
        if (_isWatched)
            epoll.Remove(socket);
        _isWatched = false;
    }
}
