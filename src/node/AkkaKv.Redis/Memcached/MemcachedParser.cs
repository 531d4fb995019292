using System.Buffers;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Memcached;

/// <summary>Reads the requests of memcached. As there, the first byte of a connection chooses the text or the binary protocol.</summary>
/// <remarks>
/// The value of a text command becomes the last part of its request. A length that is missing or wrong ends the connection: otherwise
/// the lines of the value would run as commands. <see cref="BinaryRequest"/> has the parts of a binary request.
/// </remarks>
/// <param name="bytesMax">The limit of a value, and that of a line as <see cref="Request.Bytes"/> counts it.</param>
internal sealed class MemcachedParser(long bytesMax) : IRequestParser
{
    private bool? _isBinary;
    private Request? _line;

    // The start of the next line that is known to have no line end, and the spaces in it. A long line arrives in many pieces.
    private (long Bytes, long Spaces) _searched;

    // The rest of a binary request that was refused for its size.
    private long _discardedBytes;

    public long HeldBytes => _line?.Bytes ?? 0;

    public bool IsBeforeLogin { get; set; }

    private static RedisException TooLargeBeforeLogin => MemcachedText.ClientError($"unauthenticated: {BeforeLogin.Limits}");

    /// <summary>The last reply of a connection that ends with an error.</summary>
    public Reply ErrorOf(Reply error) => _isBinary is true ? BinaryResponse.OfError(default, error) : MemcachedText.ErrorOf(error);

    public Request? Next(ref ReadOnlySequence<byte> input)
    {
        if (input.IsEmpty)
            return null;
        _isBinary ??= new SequenceReader<byte>(input).IsNext(BinaryHeader.RequestMagic);
        return _isBinary.Value ? NextBinary(ref input) : NextText(ref input);
    }

    private Request? NextBinary(ref ReadOnlySequence<byte> input)
    {
        long discarded = Math.Min(_discardedBytes, input.Length);
        input = input.Slice(discarded);
        _discardedBytes -= discarded;
        if (input.Length < BinaryHeader.Bytes)
            return null;
        byte[] head = input.Slice(0, BinaryHeader.Bytes).ToArray();
        var header = BinaryHeader.Of(head);
        if (head[0] != BinaryHeader.RequestMagic || header.ValueBytes < 0)
            throw MemcachedText.ClientError("bad header: a request begins with 0x80, and its body includes the extras and the key");
        if (IsBeforeLogin && header.BodyBytes > BeforeLogin.BytesMax)
            throw TooLargeBeforeLogin;
        (ReadOnlySequence<byte> body, string name) = (input.Slice(BinaryHeader.Bytes), BinaryCommand.Of(header.Opcode).Name);
        if (header.ValueBytes > bytesMax)
        {
            input = body;
            _discardedBytes = header.BodyBytes;
            return new Request(head) { Name = name };
        }

        if (body.Length < header.BodyBytes)
            return null;
        input = body.Slice(header.BodyBytes);
        byte[] extras = body.Slice(0, header.ExtrasBytes).ToArray(), key = body.Slice(extras.Length, header.KeyBytes).ToArray();
        return new Request(head, extras, key, body.Slice(extras.Length + key.Length, header.ValueBytes).ToArray()) { Name = name };
    }

    private Request? NextText(ref ReadOnlySequence<byte> input)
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
        if (!HasLine(input))
            return null;
        ReadOnlySequence<byte> whole = input.Slice(0, _searched.Bytes);
        ReadOnlySpan<byte> line = whole.IsSingleSegment ? whole.FirstSpan : whole.ToArray();
        input = input.Slice(_searched.Bytes + 1);
        _searched = default;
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
        return BinaryRequest.IsOne(request) ? throw MemcachedText.ClientError("this connection began with the text protocol") : request;
    }

    private bool HasLine(ReadOnlySequence<byte> input)
    {
        ReadOnlySequence<byte> unseen = input.Slice(_searched.Bytes);
        SequencePosition? end = unseen.PositionOf((byte)'\n');
        foreach (ReadOnlyMemory<byte> piece in unseen.Slice(0, end ?? unseen.End))
            _searched = (_searched.Bytes + piece.Length, _searched.Spaces + piece.Span.Count((byte)' '));
        if (IsBeforeLogin && (_searched.Bytes > BeforeLogin.BytesMax || _searched.Spaces >= BeforeLogin.PartsMax))
            throw TooLargeBeforeLogin;
        if (_searched.Bytes + (_searched.Spaces * Request.PartOverheadBytes) <= bytesMax)
            return end is not null;
        throw MemcachedText.ClientError(
            $"a line may have {bytesMax} bytes, and each key counts {Request.PartOverheadBytes} more. Request fewer keys at once.");
    }

    private long? ValueBytesOf(Request line)
    {
        if (line.Name is not ("ms" or "set" or "add" or "replace" or "append" or "prepend" or "cas"))
            return null;
        uint bytes = MemcachedText.Number<uint>(line.Parts.ElementAtOrDefault(line.Name == "ms" ? 2 : 4));
        if (IsBeforeLogin && bytes > BeforeLogin.BytesMax)
            throw TooLargeBeforeLogin;
        return bytes <= bytesMax ? bytes : throw MemcachedText.TooLarge;
    }
}
