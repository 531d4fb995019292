using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace AkkaKv.Cli.Bench.Targets;

/// <summary>Unary calls of gRPC on one connection without TLS, one at a time. See RFC 9113 and RFC 7541.</summary>
/// <remarks>A general client would take more of the shared processors than the clients of the other targets do.</remarks>
internal sealed class GrpcCalls(string authority)
{
    /// <summary>The server renews its window of 64 KiB once a quarter is used, so a message with such a value never waits.</summary>
    public const int ValueBytesMax = 32 << 10;

    private const int HeadBytes = 9;
    private const int PayloadBytesMax = 16 << 10;
    private const int PrefixBytes = 5;
    private const int WindowBytes = 1 << 30;
    private const int FirstDynamicIndex = 62;
    private const byte EndsStream = 1;
    private const byte Acknowledges = 1;
    private const byte EndsHeaders = 4;

    private readonly ArrayBufferWriter<byte> _output = new();
    private readonly ArrayBufferWriter<byte> _part = new();

    // The frames that the server expects. They go with the next call.
    private readonly ArrayBufferWriter<byte> _owed = new();

    // The headers that the server has in its table, the oldest first.
    private readonly List<(string Name, string Value)> _indexed = [];
    private int _stream = -1;
    private int _receivedBytes;

    private enum Frame : byte
    {
        Data = 0,
        Headers = 1,
        Reset = 3,
        Settings = 4,
        Ping = 6,
        GoAway = 7,
        WindowUpdate = 8,
    }

    /// <summary>The message of the response that was read last; empty after a failure, for which gRPC sends only headers.</summary>
    public ReadOnlySpan<byte> Response => _part.WrittenSpan[Math.Min(PrefixBytes, _part.WrittenCount)..];

    /// <summary>The server has ended the connection.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Seven bits in each byte, the lowest first.</summary>
    public static byte[] VarintOf(int number) => number < 0x80 ? [(byte)number] : [(byte)(number | 0x80), .. VarintOf(number >> 7)];

    /// <returns>The bytes to send; valid until the next call.</returns>
    public ReadOnlyMemory<byte> Call(string path, ReadOnlySpan<byte> message)
    {
        _output.ResetWrittenCount();
        if ((_stream += 2) == 1)
            WritePreface();
        _output.Write(_owed.WrittenSpan);
        _owed.ResetWrittenCount();
        WriteHeaders(path);
        _part.ResetWrittenCount();
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], message.Length);
        _part.Write(prefix);
        _part.Write(message);
        for (ReadOnlySpan<byte> rest = _part.WrittenSpan; !rest.IsEmpty;)
        {
            int length = Math.Min(rest.Length, PayloadBytesMax);
            Write(_output, Frame.Data, length == rest.Length ? EndsStream : default, _stream, rest[..length]);
            rest = rest[length..];
        }

        return _output.WrittenMemory;
    }

    /// <param name="received">All bytes since the call.</param>
    /// <returns>False while the call has not ended, or a frame is incomplete. Otherwise all bytes are consumed.</returns>
    public bool TryRead(ReadOnlySpan<byte> received)
    {
        _part.ResetWrittenCount();
        _owed.ResetWrittenCount();
        bool hasEnded = false;
        while (received.Length >= HeadBytes && HeadBytes + (BinaryPrimitives.ReadInt32BigEndian(received) >>> 8) is var end
            && end <= received.Length)
        {
            hasEnded |= Take((Frame)received[3], flags: received[4], received[HeadBytes..end]);
            received = received[end..];
        }

        if (!hasEnded || !received.IsEmpty)
            return false;
        if ((_receivedBytes += _part.WrittenCount) > WindowBytes / 2)
        {
            WriteWindowUpdate(_owed, _receivedBytes);
            _receivedBytes = 0;
        }

        return true;
    }

    private static void Write(ArrayBufferWriter<byte> output, Frame type, byte flags, int stream, ReadOnlySpan<byte> payload)
    {
        Span<byte> head = output.GetSpan(HeadBytes);
        BinaryPrimitives.WriteInt32BigEndian(head, (payload.Length << 8) | (byte)type);
        head[4] = flags;
        BinaryPrimitives.WriteInt32BigEndian(head[5..], stream);
        output.Advance(HeadBytes);
        output.Write(payload);
    }

    private static void WriteWindowUpdate(ArrayBufferWriter<byte> output, int bytes)
    {
        Span<byte> increment = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(increment, bytes);
        Write(output, Frame.WindowUpdate, flags: 0, stream: 0, increment);
    }

    /// <returns>True when the frame ends the call.</returns>
    private bool Take(Frame type, byte flags, ReadOnlySpan<byte> payload)
    {
        switch (type)
        {
            case Frame.Data: _part.Write(payload); return false;
            case Frame.Headers: return (flags & EndsStream) != 0;
            case Frame.Settings or Frame.Ping when (flags & Acknowledges) == 0:
                Write(_owed, type, Acknowledges, stream: 0, type == Frame.Ping ? payload : []);
                return false;
            case Frame.GoAway: return IsClosed = true;
            default: return type == Frame.Reset;
        }
    }

    // A stream keeps its first window of 64 KiB, which is enough for one response.
    private void WritePreface()
    {
        _output.Write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8);
        Write(_output, Frame.Settings, flags: 0, stream: 0, []);
        WriteWindowUpdate(_output, WindowBytes);
    }

    private void WriteHeaders(string path)
    {
        _part.ResetWrittenCount();
        WriteHeader(":method", "POST");
        WriteHeader(":scheme", "http");
        WriteHeader(":path", path);
        WriteHeader(":authority", authority);
        WriteHeader("content-type", "application/grpc");
        WriteHeader("te", "trailers");
        Write(_output, Frame.Headers, EndsHeaders, _stream, _part.WrittenSpan);
    }

    // As other clients do, it sends each header once, and afterwards its index.
    private void WriteHeader(string name, string value)
    {
        if (_indexed.IndexOf((name, value)) is >= 0 and var known)
        {
            _part.Write([(byte)(0x80 | (FirstDynamicIndex + _indexed.Count - 1 - known))]);
            return;
        }

        _indexed.Add((name, value));
        _part.Write([(byte)0x40]);
        WriteText(name);
        WriteText(value);
    }

    private void WriteText(string text)
    {
        const int oneByteMax = 0x7f;
        _part.Write([(byte)Math.Min(text.Length, oneByteMax)]);
        if (text.Length >= oneByteMax)
            _part.Write(VarintOf(text.Length - oneByteMax));
        _part.Write(Encoding.ASCII.GetBytes(text));
    }
}
