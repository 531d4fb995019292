using System.Net;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults.Networks;

/// <summary>Accepts a node's connection to a peer and forwards each direction while it is open.</summary>
internal sealed class PeerProxy : IAsyncDisposable
{
    private readonly IPEndPoint _target;
    private readonly Direction _there;
    private readonly Direction _back;
    private readonly Socket _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _accepting;

    /// <param name="host">Where it listens; null for loopback.</param>
    /// <param name="target">The address of the peer.</param>
    /// <param name="there">The direction from the connecting node to the peer.</param>
    /// <param name="back">The opposite direction.</param>
    public PeerProxy(IPAddress? host, IPEndPoint target, Direction there, Direction back)
    {
        _target = target;
        _there = there;
        _back = back;
        _listener = FreePorts.Hold(host: host);
        _listener.Listen(64);
        _accepting = AcceptAsync();
    }

    public string Endpoint => $"{_listener.LocalEndPoint}";

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting;
        _stop.Dispose();
    }

    private async Task AcceptAsync()
    {
        var carrying = new List<Task>();
        try
        {
            while (true)
                carrying.Add(CarryAsync(await _listener.AcceptAsync(_stop.Token)));
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
        {
            await Task.WhenAll(carrying);
        }
    }

    private async Task CarryAsync(Socket dialled)
    {
        using Socket near = dialled;
        using var far = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        near.NoDelay = true;
        far.NoDelay = true;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        try
        {
            // The first packet of a connection and its acknowledgement must get through.
            await _there.PassAsync(ended.Token);
            await far.ConnectAsync(_target, ended.Token);
            await _back.PassAsync(ended.Token);
            Task there = new CutPipe(near, far, _there).RunAsync(ended.Token);
            Task back = new CutPipe(far, near, _back).RunAsync(ended.Token);
            Task first = await Task.WhenAny(there, back);
            if (first.IsCompletedSuccessfully)
                await Task.WhenAll(there, back);
            await first;
        }
        catch (Exception broken) when (broken is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // The target is down or went away: the peer sees the connection end.
        }
        finally
        {
            await ended.CancelAsync();
        }
    }
}
