using System.Buffers;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Memcached;

/// <summary>Reads the text protocol of memcached. The value of a storage command becomes the last part of its request.</summary>
/// <remarks>A length that is missing or wrong ends the connection: otherwise the lines of the value would run as commands.</remarks>
internal sealed class MemcachedParser(long valueBytesMax) : IRequestParser
{
    private const int LineBytesMax = 256 << 10;
    private const int LinePartsMax = 8192;
    private const byte BinaryMagic = 0x80;

    private Request? _line;

    public long HeldBytes => _line?.Bytes ?? 0;

    public bool IsBeforeLogin { get; set; }

    private static RedisException TooLargeBeforeLogin => MemcachedText.ClientError($"unauthenticated: {BeforeLogin.Limits}");

    public Request? Next(ref ReadOnlySequence<byte> input)
    {
        if ((_line ??= NextLine(ref input)) is not { } request)
            return null;
        if (ValueBytesOf(request) is { } bytes)
        {
            if (input.Length < bytes + 2)
                return null;
            if (!new SequenceReader<byte>(input.Slice(bytes)).IsNext("\r\n"u8))
                throw MemcachedText.ClientError("bad data chunk");
            request = new Request([.. request.Parts, input.Slice(0, bytes).ToArray()]);
            input = input.Slice(bytes + 2);
        }

        _line = null;
        return request;
    }

    private Request? NextLine(ref ReadOnlySequence<byte> input)
    {
        var reader = new SequenceReader<byte>(input);
        if (reader.IsNext(BinaryMagic))
            throw MemcachedText.ClientError("AkkaKv has no binary protocol. Configure the client for the text protocol.");
        bool isComplete = reader.TryReadTo(out ReadOnlySpan<byte> line, (byte)'\n');
        (long bytes, int spaces) = (isComplete ? line.Length : input.Length, line.Count((byte)' '));
        if (IsBeforeLogin && (bytes > BeforeLogin.BytesMax || spaces >= BeforeLogin.PartsMax))
            throw TooLargeBeforeLogin;
        if (bytes > LineBytesMax || spaces >= LinePartsMax)
            throw MemcachedText.ClientError($"a line may have {LineBytesMax} bytes and {LinePartsMax} parts. Request fewer keys at once.");
        if (!isComplete)
            return null;
        input = reader.UnreadSequence;
        line = line.EndsWith((byte)'\r') ? line[..^1] : line;
        var parts = new List<byte[]>();
        foreach (Range part in line.Split((byte)' '))
        {
            if (!line[part].IsEmpty)
                parts.Add(line[part].ToArray());
        }

        var request = new Request([.. parts]);
        if (HttpLine.Matches(request.Parts))
            throw MemcachedText.ClientError("this port is for memcached clients. Use the node's HTTP port.");
        return request;
    }

    private long? ValueBytesOf(Request line)
    {
        if (line.Name is not ("ms" or "set" or "add" or "replace" or "append" or "prepend" or "cas"))
            return null;
        uint bytes = MemcachedText.Number<uint>(line.Parts.ElementAtOrDefault(line.Name == "ms" ? 2 : 4));
        if (IsBeforeLogin && bytes > BeforeLogin.BytesMax)
            throw TooLargeBeforeLogin;
        return bytes <= valueBytesMax ? bytes : throw MemcachedText.TooLarge;
    }
}
