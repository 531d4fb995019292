using System.Net;
using System.Net.Sockets;
using AkkaKv.Node.Polling;
using AkkaKv.Serving;

namespace AkkaKv.Node.Tests.Polling;

/// <summary>The test's thread is the loop. Without epoll, a poller takes no sockets, and the tests show only that.</summary>
public sealed class LoopPollerTests : IDisposable
{
    private const int PatienceMillis = 30_000;

    private readonly Epoll? _epoll = Epoll.TryOpen();
    private readonly LoopPoller _poller;
    private readonly Socket _sender = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly Socket _receiver;

    public LoopPollerTests()
    {
        _poller = new LoopPoller(_epoll);
        using var listening = new Socket(SocketType.Stream, ProtocolType.Tcp);
        listening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listening.Listen();
        _sender.Connect(listening.LocalEndPoint!);
        _receiver = listening.Accept();
    }

    [Fact]
    public void A_reader_continues_in_the_turn_that_finds_its_bytes()
    {
        if (Register() is not { } readiness)
            return;
        ValueTask waiting = readiness.WaitAsync();
        Turn(timeoutMillis: 0);
        waiting.IsCompleted.ShouldBeFalse();

        _sender.Send("x"u8);
        TurnUntil(waiting);
    }

    [Fact]
    public void A_reader_continues_when_the_other_side_closes()
    {
        if (Register() is not { } readiness)
            return;
        ValueTask waiting = readiness.WaitAsync();

        _sender.Shutdown(SocketShutdown.Send);

        TurnUntil(waiting);
        _receiver.Receive(new byte[1]).ShouldBe(0);
    }

    [Fact]
    public void A_socket_with_more_bytes_is_read_again_only_in_the_next_turn()
    {
        if (Register() is not { } readiness)
            return;
        _sender.Send("xy"u8);
        TurnUntil(readiness.WaitAsync());
        _receiver.Receive(new byte[1]);

        ValueTask again = readiness.WaitAsync();

        again.IsCompleted.ShouldBeFalse();
        Turn(timeoutMillis: 0);
        again.IsCompleted.ShouldBeTrue();
    }

    [Fact]
    public void Bytes_for_a_reader_that_pauses_do_not_keep_the_loop_awake_and_are_not_missed()
    {
        if (Register() is not { } readiness)
            return;
        _sender.Send("x"u8);
        TurnUntil(readiness.WaitAsync());

        Turn(timeoutMillis: 0);

        _epoll!.Wait(timeoutMillis: 0).ShouldBe(0);
        TurnUntil(readiness.WaitAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_the_end_of_its_loop_or_of_its_registration_a_socket_is_still_read(bool endsLoop)
    {
        if (Register() is not { } readiness)
            return;
        Task waiting = readiness.WaitAsync().AsTask();

        (endsLoop ? _poller : (IDisposable)readiness).Dispose();

        await waiting.WaitAsync(TimeSpan.FromMilliseconds(PatienceMillis));
        readiness.WaitAsync().AsTask().IsCompletedSuccessfully.ShouldBeTrue();
        _sender.Send("x"u8);
        (await _receiver.ReceiveAsync(new byte[1].AsMemory())).ShouldBe(1);
    }

    [Fact]
    public void A_closed_socket_and_an_ended_loop_make_no_reader_wait()
    {
        if (Register() is not { } ofClosedSocket)
            return;
        _receiver.Dispose();
        ofClosedSocket.WaitAsync().AsTask().IsCompletedSuccessfully.ShouldBeTrue();

        _poller.Dispose();
        _poller.Wake();
        _poller.Register(_sender).ShouldBeNull();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Each_wake_up_ends_a_wait_even_if_it_comes_first(bool withEpoll)
    {
        using var poller = new LoopPoller(withEpoll ? Epoll.TryOpen() : null);

        await Task.Run(() =>
        {
            for (int round = 0; round < 3; round++)
            {
                poller.Wake();
                poller.Wait(Timeout.Infinite);
            }
        }).WaitAsync(TimeSpan.FromMilliseconds(PatienceMillis));
    }

    public void Dispose()
    {
        _poller.Dispose();
        _sender.Dispose();
        _receiver.Dispose();
    }

    private ISocketReadiness? Register()
    {
        ISocketReadiness? readiness = _poller.Register(_receiver);
        (readiness is not null).ShouldBe(OperatingSystem.IsLinux());
        return readiness;
    }

    private void Turn(int timeoutMillis)
    {
        _poller.Wait(timeoutMillis);
        _poller.RunReaders();
    }

    // A signal may end a wait early.
    private void TurnUntil(ValueTask waiting)
    {
        for (int turns = 0; turns < 3 && !waiting.IsCompleted; turns++)
            Turn(PatienceMillis);
        waiting.IsCompletedSuccessfully.ShouldBeTrue();
    }
}
