using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>
/// Ports that are free when requested. They are below the range from which the system picks ports, and are handed out in turn from a
/// random start. So no outgoing connection takes the port of a node while it restarts.
/// </summary>
internal static class FreePorts
{
    private const int First = 10_000;
    private const int Count = 22_000;

    // By default Akka.Remote listens this far above the peer port, so every second hundred is left to it.
    private const int AkkaOffset = 100;

    private static int _next = Random.Shared.Next(Count);

    public static int[] Take(int count) => [.. Enumerable.Range(0, count).Select(_ => TakeRow(1))];

    /// <summary>The first of several consecutive free ports, as the launcher needs them.</summary>
    public static int TakeRow(int count)
    {
        for (int tried = 0; tried < Count; tried += count)
        {
            int first = First + ((Interlocked.Add(ref _next, count) - count) % Count);
            if (Enumerable.Range(first, count).All(port => port / AkkaOffset % 2 == 0 && IsFree(port) && IsFree(port + AkkaOffset)))
                return first;
        }

        throw new InvalidOperationException($"There are no {count} free ports in a row from {First} to {First + Count}.");
    }

    /// <summary>Binds a port until the result is disposed.</summary>
    public static Socket Hold(int port = 0, IPAddress? host = null)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(host ?? IPAddress.Loopback, port));
        socket.Listen(1);
        return socket;
    }

    // Without listening: a process that another test starts at this moment has a copy of the socket until it runs its program.
    private static bool IsFree(int port)
    {
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
