using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using AkkaKv.Listeners.Connections;
using AkkaKv.Serving;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.AspNetCore.Tests;

public sealed class ClientConnectionTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly ManualPoller _poller = new();
    private readonly Socket _client = new(SocketType.Stream, ProtocolType.Tcp);
    private readonly ClientConnection _connection;

    public ClientConnectionTests()
    {
        using var listening = new Socket(SocketType.Stream, ProtocolType.Tcp);
        listening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listening.Listen();
        _client.Connect(listening.LocalEndPoint!);
        _connection = new ClientConnection(listening.Accept(), _poller);
    }

    [Fact]
    public async Task A_socket_is_read_only_when_its_loop_says_so()
    {
        _client.Send("one"u8);
        Task<ReadResult> reading = _connection.Transport.Input.ReadAsync().AsTask();
        reading.IsCompleted.ShouldBeFalse();

        _poller.Turn();

        (await reading.WaitAsync(Patience)).Buffer.ToArray().ShouldBe("one"u8.ToArray());
    }

    [Fact]
    public async Task A_client_that_has_stopped_sending_gets_all_of_a_large_response_and_then_the_end()
    {
        byte[] response = [.. Enumerable.Range(0, 8 << 20).Select(static index => (byte)(index % 251))];
        await using var stream = new NetworkStream(_client);
        _client.Shutdown(SocketShutdown.Send);
        _poller.Turn();
        (await _connection.Transport.Input.ReadAsync().AsTask().WaitAsync(Patience)).IsCompleted.ShouldBeTrue();

        Task<FlushResult> writing = _connection.Transport.Output.WriteAsync(response).AsTask();
        using var got = new MemoryStream();
        Task copying = stream.CopyToAsync(got);
        await writing.WaitAsync(Patience);
        await _connection.Transport.Output.CompleteAsync();

        await copying.WaitAsync(Patience);
        got.ToArray().AsSpan().SequenceEqual(response).ShouldBeTrue();
    }

    [Fact]
    public async Task An_abort_resets_the_client_and_ends_a_read_that_waits_for_the_loop()
    {
        var closed = new TaskCompletionSource();
        _connection.ConnectionClosed.Register(closed.SetResult);
        Task<ReadResult> reading = _connection.Transport.Input.ReadAsync().AsTask();

        _connection.Abort(new ConnectionAbortedException("idle"));

        await Should.ThrowAsync<OperationCanceledException>(reading.WaitAsync(Patience));
        await closed.Task.WaitAsync(Patience);
        Should.Throw<SocketException>(() => _client.Receive(new byte[1])).SocketErrorCode.ShouldBe(SocketError.ConnectionReset);
    }

    [Theory]
    [InlineData(100)]
    [InlineData(5_000)]
    public async Task Output_memory_stays_the_same_until_it_is_advanced(int bytes)
    {
        PipeWriter output = _connection.Transport.Output;
        Memory<byte> chunk = output.GetMemory(bytes);
        chunk.Span[..bytes].Fill(7);

        output.GetMemory().Equals(chunk).ShouldBeTrue();

        output.Advance(bytes);
        await output.FlushAsync();
        await using var stream = new NetworkStream(_client);
        byte[] got = new byte[bytes];
        await stream.ReadExactlyAsync(got).AsTask().WaitAsync(Patience);
        got.ShouldAllBe(one => one == 7);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _connection.DisposeAsync().AsTask().WaitAsync(Patience);
        _client.Dispose();
        _poller.Dispose();
    }

    private sealed class ManualPoller : ISocketPoller, ISocketReadiness
    {
        private readonly Channel<bool> _turns = Channel.CreateUnbounded<bool>();

        public ISocketReadiness Register(Socket socket) => this;

        public void Turn() => _turns.Writer.TryWrite(true);

        public async ValueTask WaitAsync()
        {
            await _turns.Reader.WaitToReadAsync();
            _turns.Reader.TryRead(out _);
        }

        public void EndWait() => Turn();

        public void Dispose() => _turns.Writer.TryComplete();
    }
}
