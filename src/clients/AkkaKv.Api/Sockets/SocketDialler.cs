using System.Net;
using System.Net.Sockets;

namespace AkkaKv.Api.Sockets;

/// <summary>Connects to the first address of a name that answers. A socket tries them in turn, so a silent one takes all time.</summary>
/// <remarks>Source: RFC 8305 (Happy Eyeballs), sections 4 and 5.</remarks>
internal sealed class SocketDialler(TimeProvider clock)
{
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(200);

    public Func<Socket> Open { get; init; } = static () => new Socket(SocketType.Stream, ProtocolType.Tcp);

    /// <exception cref="SocketException">The name is unknown, or all its addresses have failed.</exception>
    public async Task<Socket> ConnectAsync(EndPoint target, CancellationToken cancellation)
    {
        if (target is not DnsEndPoint name)
            return await AttemptAsync(target, cancellation).ConfigureAwait(false);
        if (IPAddress.TryParse(name.Host, out IPAddress? literal))
            return await AttemptAsync(new IPEndPoint(literal, name.Port), cancellation).ConfigureAwait(false);

        // The families take turns.
        IEnumerable<EndPoint> targets = (await Dns.GetHostAddressesAsync(name.Host, cancellation).ConfigureAwait(false))
            .Where(static address => Socket.OSSupportsIPv6 || address.AddressFamily == AddressFamily.InterNetwork)
            .GroupBy(static address => address.AddressFamily)
            .SelectMany(static family => family.Select(static (address, rank) => (address, rank)))
            .OrderBy(static one => one.rank).Select(one => new IPEndPoint(one.address, name.Port));
        return await RaceAsync(new Queue<EndPoint>(targets), cancellation).ConfigureAwait(false);
    }

    /// <summary>Starts the next attempt when one has failed, or after a delay.</summary>
    public async Task<Socket> RaceAsync(Queue<EndPoint> targets, CancellationToken cancellation)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var attempts = new List<Task<Socket>>();
        try
        {
            while (targets.Count + attempts.Count > 0)
            {
                cancellation.ThrowIfCancellationRequested();
                if (targets.TryDequeue(out EndPoint? next))
                    attempts.Add(AttemptAsync(next, race.Token));
                Task[] events = targets.Count > 0 ? [.. attempts, Task.Delay(AttemptDelay, clock, race.Token)] : [.. attempts];
                if (await Task.WhenAny(events).ConfigureAwait(false) is Task<Socket> ended && attempts.Remove(ended)
                    && (ended.Exception is null || targets.Count + attempts.Count == 0))
                    return await ended.ConfigureAwait(false);
            }

            throw new SocketException((int)SocketError.NoData);
        }
        finally
        {
            await race.CancelAsync().ConfigureAwait(false);
            await ((Task)Task.WhenAll(attempts)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            foreach (Task<Socket> late in attempts.Where(static attempt => attempt.IsCompletedSuccessfully))
                (await late.ConfigureAwait(false)).Dispose();
        }
    }

    private async Task<Socket> AttemptAsync(EndPoint target, CancellationToken cancellation)
    {
        Socket socket = Open();
        try
        {
            socket.NoDelay = true;
            await socket.ConnectAsync(target, cancellation).ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
