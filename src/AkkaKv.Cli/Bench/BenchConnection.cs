using System.Buffers;
using System.Diagnostics;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using AkkaKv.Cli.Bench.Targets;

namespace AkkaKv.Cli.Bench;

/// <summary>A socket with at most one pipeline of operations at a time. Used by one worker.</summary>
internal sealed class BenchConnection(
    IBenchTarget target, IReadOnlyList<(Uri Url, IPEndPoint Address)> endpoints, int first, Random random) : IDisposable
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(1);

    private readonly ArrayBufferWriter<byte> _requests = new();
    private readonly IBenchSession? _leading = target.OpenLeading();
    private IBenchSession? _session;
    private PolledStream? _polled;
    private Stream? _stream;
    private byte[] _received = new byte[16 * 1024];
    private int _length;
    private int _parsed;
    private int _endpoint = first;

    public Socket? Socket { get; private set; }

    public Random Random => random;

    public bool IsBusy { get; private set; }

    public OperationKind Kind { get; private set; }

    /// <summary>The current reads are the first half of writes.</summary>
    public bool WritesNext { get; private set; }

    /// <summary>The keys of the current operations.</summary>
    public List<int> Keys { get; } = [];

    /// <summary>Their results so far.</summary>
    public List<Verdict> Verdicts { get; } = [];

    /// <summary>Null when each pipeline follows the last one at once.</summary>
    public SendSchedule? Schedule { get; init; }

    /// <summary>The time when the current operation was sent, in <see cref="Stopwatch"/> ticks.</summary>
    public long SentAt { get; private set; }

    /// <summary>The earliest time to connect again.</summary>
    public long RestUntil { get; set; }

    /// <summary>Connects to its endpoint. Returns false and moves to the next endpoint if this one accepts no connection.</summary>
    public bool TryOpen(BenchOptions options)
    {
        var (url, address) = endpoints[_endpoint % endpoints.Count];
        Socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            Connect(Socket, address);
            _stream = _polled = new PolledStream(Socket, options.OperationTimeout);
            if (url.Scheme is "https" or "rediss")
                _stream = new SslStream(_polled);
            if (_stream is SslStream tls)
                options.Security.Handshake(tls, url);
            target.LogIn(_stream);
        }
        catch (Exception failure) when (failure is SocketException or IOException)
        {
            Close();
            return false;
        }
        _session = target.Open(url);
        return true;
    }

    // Make no asynchronous call: after one, the runtime watches the socket from a thread of its own, and every response
    // would wake that thread and one of the pool beside the one that reads it.
    private static void Connect(Socket socket, EndPoint address)
    {
        socket.Blocking = false;
        try
        {
            socket.Connect(address);
        }
        catch (SocketException underWay) when (underWay.SocketErrorCode is SocketError.WouldBlock or SocketError.InProgress)
        {
            // Windows reports a refusal only as an error, and the other systems also as writable.
            List<Socket> writable = [socket], failed = [socket];
            Socket.Select(checkRead: null, writable, failed, ConnectTimeout);
            if (writable.Count + failed.Count == 0)
                throw new SocketException((int)SocketError.TimedOut);
            int error = (int)socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.Error)!;
            if (error != 0)
                throw new SocketException(error);
        }

        socket.Blocking = true;
    }

    /// <summary>Sends an operation for each of the <see cref="Keys"/>.</summary>
    public void Send(OperationKind kind, bool readsFirst = false)
    {
        SentAt = Stopwatch.GetTimestamp();
        WritesNext = readsFirst && kind == OperationKind.Write;
        SendAll(WritesNext ? OperationKind.Read : kind);
    }

    /// <summary>Sends the writes that follow the reads. Their time includes the reads.</summary>
    public void SendWrites()
    {
        WritesNext = false;
        SendAll(OperationKind.Write);
    }

    private void SendAll(OperationKind kind)
    {
        Kind = kind;
        IsBusy = true;
        (_length, _parsed) = (0, 0);
        Verdicts.Clear();
        _requests.ResetWrittenCount();
        for (int at = 0; at < Keys.Count; at++)
            _requests.Write(SessionOf(at).Request(kind, Keys[at]).Span);
        _stream!.Write(_requests.WrittenSpan);
    }

    /// <summary>Reads the received bytes. Returns true when each operation has its verdict.</summary>
    /// <exception cref="SocketException">The connection is broken or was closed.</exception>
    /// <exception cref="IOException">The same, with TLS.</exception>
    public bool Receive()
    {
        _polled!.IsReadable = true;
        bool isComplete = ReadOnce();

        // TLS keeps the bytes that did not fit, and no poll shows them.
        while (!isComplete && _length == _received.Length && _stream is SslStream)
            isComplete = ReadOnce();
        return isComplete;
    }

    private bool ReadOnce()
    {
        if (_length == _received.Length)
            Array.Resize(ref _received, _received.Length * 2);
        int read = _stream!.Read(_received.AsSpan(_length));
        if (read == 0)
            throw new SocketException((int)SocketError.ConnectionReset);
        _length += read;
        while (Verdicts.Count < Keys.Count)
        {
            var verdict = SessionOf(Verdicts.Count).Read(Kind, _received.AsSpan(_parsed.._length));
            if (verdict.Finding == Finding.Incomplete)
                return false;
            _parsed += verdict.Consumed;
            Verdicts.Add(verdict);
        }

        if (_parsed != _length)
            throw new FormatException("unexpected bytes after a response");
        IsBusy = false;
        return true;
    }

    /// <summary>Closes the connection; the next one goes to another endpoint.</summary>
    public void Close()
    {
        Dispose();
        Socket = null;
        IsBusy = false;
        _endpoint++;
    }

    public void Dispose()
    {
        _stream?.Dispose();
        _polled?.Dispose();
        Socket?.Dispose();
    }

    private IBenchSession SessionOf(int operation) => (operation < Keys.Count - 1 ? _leading : null) ?? _session!;
}
