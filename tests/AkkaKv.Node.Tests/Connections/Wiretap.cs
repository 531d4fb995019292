using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Node.Tests.Connections;

/// <summary>A proxy that records the bytes to a port, and can change them.</summary>
internal sealed class Wiretap : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private volatile bool _flips;

    public Wiretap()
    {
        _listener.Start();
        _ = AcceptAsync();
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    public int Target { get; set; }

    public ConcurrentQueue<byte[]> Reads { get; } = new();

    /// <summary>Flips the last bit of each read from now on.</summary>
    public void Flip() => _flips = true;

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
            _ = CarryAsync(await _listener.AcceptTcpClientAsync());
    }

    private async Task CarryAsync(TcpClient accepted)
    {
        using TcpClient near = accepted, far = new();
        near.NoDelay = far.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, Target);
        await Task.WhenAny(TapAsync(near.GetStream(), far.GetStream()), far.GetStream().CopyToAsync(near.GetStream()));
    }

    private async Task TapAsync(NetworkStream from, NetworkStream to)
    {
        byte[] buffer = new byte[64 << 10];
        while (await from.ReadAsync(buffer) is > 0 and var count)
        {
            Reads.Enqueue(buffer[..count]);
            if (_flips)
                buffer[count - 1] ^= 1;
            await to.WriteAsync(buffer.AsMemory(0, count));
        }
    }
}
