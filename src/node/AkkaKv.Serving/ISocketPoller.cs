using System.Net.Sockets;

namespace AkkaKv.Serving;

/// <summary>Lets an event loop of the node wait for the bytes of a socket, so that a request needs no second thread. See ADR 54.</summary>
public interface ISocketPoller
{
    /// <summary>Assigns a socket to a loop. Call it before the first asynchronous operation on the socket.</summary>
    /// <returns>Null where the loops cannot poll.</returns>
    ISocketReadiness? Register(Socket socket);
}

/// <summary>Tells the single reader of a socket when to receive. Dispose it before the socket, from any thread.</summary>
public interface ISocketReadiness : IDisposable
{
    /// <summary>
    /// Completes on the loop when the socket has bytes or has ended, at most once in each poll. After the disposal, or the end of the loop,
    /// it completes without waiting, and the receive that follows waits instead.
    /// </summary>
    ValueTask WaitAsync();

    /// <summary>Continues a waiting reader on the thread pool, because its loop is late.</summary>
    void EndWait();
}
