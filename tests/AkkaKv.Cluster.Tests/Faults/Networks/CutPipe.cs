using System.Diagnostics;
using System.Net.Sockets;
using System.Threading.Channels;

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

    public Task RunAsync(CancellationToken stop) => direction.Delay is null ? PassAsync(stop) : DelayAsync(stop);

    // It keeps reading, so that the delays of successive packets do not add up.
    private async Task DelayAsync(CancellationToken stop)
    {
        var packets = Channel.CreateBounded<(byte[] Bytes, long ReadAt)>(1024);
        await await Task.WhenAny(ReadAsync(), WriteAsync());

        async Task ReadAsync()
        {
            byte[] buffer = new byte[BufferBytes];
            while (await from.ReceiveAsync(buffer, stop) is > 0 and var count)
                await packets.Writer.WriteAsync((buffer[..count], Stopwatch.GetTimestamp()), stop);
            await direction.PassAsync(stop);
            to.Shutdown(SocketShutdown.Send);
        }

        async Task WriteAsync()
        {
            using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
            await foreach ((byte[] bytes, long readAt) in packets.Reader.ReadAllAsync(stop))
            {
                while (Stopwatch.GetElapsedTime(readAt) < direction.Delay)
                    await ticks.WaitForNextTickAsync(stop);
                await direction.PassAsync(stop);
                await to.SendAsync(bytes, stop);
            }
        }
    }

    private async Task PassAsync(CancellationToken stop)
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

    /// <summary>The time of each packet, if it is not null when the connection opens.</summary>
    public TimeSpan? Delay { get; set; }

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
