using System.Net;
using System.Net.Sockets;
using AkkaKv.Api.Sockets;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Server.Tests.Sockets;

public sealed class SocketDiallerTests
{
    private readonly SocketDialler _dialler = new(TimeProvider.System);

    [Fact]
    public async Task A_silent_and_a_refusing_address_do_not_hide_the_next_one()
    {
        using Socket silent = Bound(), refusing = Bound(), open = Bound();
        using var limit = new CancellationTokenSource(Wait.Long);
        open.Listen();

        // Linux drops the attempts that a full backlog has no room for.
        silent.Listen(0);
        using Socket filler = await _dialler.ConnectAsync(silent.LocalEndPoint!, limit.Token);

        using Socket connected = await _dialler.RaceAsync(new([silent.LocalEndPoint!, refusing.LocalEndPoint!, open.LocalEndPoint!]), limit.Token);

        ((IPEndPoint)connected.RemoteEndPoint!).Port.ShouldBe(((IPEndPoint)open.LocalEndPoint!).Port);
    }

    [Fact]
    public async Task The_error_of_the_last_address_is_reported()
    {
        using Socket first = Bound(), second = Bound();

        (await Should.ThrowAsync<SocketException>(_dialler.RaceAsync(new([first.LocalEndPoint!, second.LocalEndPoint!]), default)))
            .SocketErrorCode.ShouldBe(SocketError.ConnectionRefused);
    }

    private static Socket Bound()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        return socket;
    }
}
