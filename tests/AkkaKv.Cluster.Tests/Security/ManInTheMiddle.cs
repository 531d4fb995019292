using System.Net;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Faults.Networks;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Security;

/// <summary>A proxy in a network namespace of its own, through which one node dials another.</summary>
internal sealed class ManInTheMiddle(int space) : IDisposable
{
    private readonly Socket _listener = NamespaceSockets.Create(space);
    private volatile Phase _phase = new(ForwardAsync, new TaskCompletionSource());

    public string Host => NamespaceNetwork.HostOf(space);

    public static Task ForwardAsync(Stream dialler, Stream acceptor) =>
        Task.WhenAny(dialler.CopyToAsync(acceptor), acceptor.CopyToAsync(dialler));

    /// <returns>The entry of the target in the member list of the node that dials.</returns>
    public string Intercept(NodeProcess target)
    {
        _listener.Bind(new IPEndPoint(IPAddress.Parse(Host), 0));
        _listener.Listen();
        _ = AcceptAsync(target);
        return $"name={target.Name},endpoint={_listener.LocalEndPoint},http={target.Url.GetLeftPart(UriPartial.Authority)}";
    }

    /// <summary>Closes all connections, and serves the next ones with this function.</summary>
    public void Become(Func<Stream, Stream, Task> serve) =>
        Interlocked.Exchange(ref _phase, new Phase(serve, new TaskCompletionSource())).Ended.SetResult();

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(NodeProcess target)
    {
        while (true)
            _ = ServeAsync(await _listener.AcceptAsync(), target, _phase);
    }

    private async Task ServeAsync(Socket accepted, NodeProcess target, Phase phase)
    {
        using Socket near = accepted, far = NamespaceSockets.Create(space);
        await far.ConnectAsync(target.Url.Host, target.PeerPort);
        await using NetworkStream dialler = new(near), acceptor = new(far);
        await Task.WhenAny(phase.Serve(dialler, acceptor), phase.Ended.Task);
    }

    private sealed record Phase(Func<Stream, Stream, Task> Serve, TaskCompletionSource Ended);
}
