using System.Net.Sockets;

namespace AkkaKv.Cluster.Tests.Faults.Networks;

/// <summary>
/// One direction of one connection: bytes pass in order, delayed, or wait while the direction is cut.
/// </summary>
/// <remarks>
/// A cut keeps the connection and loses nothing: waiting bytes arrive after the cut, as TCP retransmits lost segments.
/// The socket buffers fill up meanwhile, and neither side is notified.
/// </remarks>
internal sealed class CutPipe(Socket from, Socket to, Direction direction)
{
    private const int BufferBytes = 64 << 10;
    private const int TicksPerSecond = 10;

    public async Task RunAsync(CancellationToken stop)
    {
        byte[] buffer = new byte[BufferBytes];
        using var ticks = new PeriodicTimer(TimeSpan.FromSeconds(1) / TicksPerSecond);
        int unpaced = 0;
        while (true)
        {
            int count = await from.ReceiveAsync(buffer, stop);
            await direction.PassAsync(stop);
            if (count == 0)
            {
                to.Shutdown(SocketShutdown.Send);
                return;
            }

            for (int sent = 0; sent < count;)
                sent += await to.SendAsync(buffer.AsMemory(sent, count - sent), stop);
            for (unpaced += count; direction.BytesPerSecond / TicksPerSecond is { } share && unpaced >= share; unpaced -= share)
                await ticks.WaitForNextTickAsync(stop);
            unpaced = direction.BytesPerSecond is null ? 0 : unpaced;
        }
    }
}

/// <summary>The state of the network from one node to another.</summary>
internal sealed class Direction
{
    private readonly Lock _turn = new();
    private TaskCompletionSource _open = Opened();

    /// <summary>The rate of each connection; null for no limit.</summary>
    public int? BytesPerSecond { get; set; }

    /// <summary>Stops all traffic in this direction.</summary>
    public void Cut()
    {
        lock (_turn)
        {
            if (_open.Task.IsCompleted)
                _open = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    /// <summary>Resumes the traffic, waiting bytes first.</summary>
    public void Heal()
    {
        lock (_turn)
            _open.TrySetResult();
    }

    /// <summary>Waits while the direction is cut.</summary>
    public Task PassAsync(CancellationToken stop)
    {
        lock (_turn)
            return _open.Task.WaitAsync(stop);
    }

    private static TaskCompletionSource Opened()
    {
        var open = new TaskCompletionSource();
        open.SetResult();
        return open;
    }
}
