using System.Buffers;
using System.Text;

namespace AkkaKv.Commands.Protocol;

/// <summary>Reads RESP arrays and inline commands.</summary>
/// <param name="requestBytesMax">The limit of <see cref="Request.Bytes"/>.</param>
internal sealed class RequestParser(long requestBytesMax) : IRequestParser
{
    private const int InlineBytesMax = 64 << 10;
    private const int HeaderBytesMax = 24;

    // Redis ends the connection at a longer part too.
    private const int DiscardedBytesMax = 512 << 20;

    // A list that has grown past this is not kept, so that an idle connection stays small.
    private const int PartsKept = 16;
    private const int ShortPartsMax = 64;

    private readonly List<byte[]> _parts = [];
    private long _partsMissing;
    private bool _isShed;
    private bool _discardsWatch;

    // While a request is discarded: the bytes that are left of its present part.
    private long? _discardedBytes;

    // Clients mostly repeat their command.
    private (byte[] Bytes, string Text) _lastName = ([], "");

    /// <summary>A request with too many bytes is read to its end and discarded, so that its connection stays usable.</summary>
    public bool DiscardsLarge { get; init; }

    public long HeldBytes { get; private set; }

    public bool IsBeforeLogin { get; set; }

    private static RedisException Http => RedisException.Protocol("this port is for Redis clients. Use the node's HTTP port.");

    /// <summary>Reads arrays of strings that this program has written.</summary>
    /// <exception cref="RedisException">The bytes are something else.</exception>
    public static IReadOnlyList<Request> ReadAll(ReadOnlyMemory<byte> bytes)
    {
        var parser = new RequestParser(int.MaxValue);
        var rest = new ReadOnlySequence<byte>(bytes);
        var requests = new List<Request>();
        while (!rest.IsEmpty)
            requests.Add((rest.FirstSpan[0] == '*' ? parser.Next(ref rest) : null) ?? throw RedisException.Protocol("expected an array"));
        return requests;
    }

    public bool TryShed()
    {
        if (!DiscardsLarge || _partsMissing <= 0)
            return false;

        // Without one of these commands, the rest of its pipeline would run outside of its transaction, or in another database.
        if (_discardedBytes is null && (_parts is [] || new Request(_parts[0]).Name is "multi" or "exec" or "discard" or "select"))
            return false;
        DropParts();
        (_isShed, _discardedBytes, HeldBytes) = (_isShed || _discardedBytes is null, _discardedBytes ?? 0, 0);
        return true;
    }

    public Request? Next(ref ReadOnlySequence<byte> input)
    {
        if (input.IsEmpty)
            return null;
        if (_partsMissing <= 0 && !IsBeforeLogin && ReadWhole(input.FirstSpan, out int bytes) is { } whole)
        {
            input = input.Slice(bytes);
            return whole;
        }

        var reader = new SequenceReader<byte>(input);
        Request? request = Next(ref reader);
        input = reader.UnreadSequence;
        return request;
    }

    // The usual request is short, well-formed, and in one piece. Any other is left to the general reader.
    private Request? ReadWhole(ReadOnlySpan<byte> input, out int at)
    {
        at = 0;
        int count = ShortLengthOf(input, '*', ref at);
        if (count is < 1 or > ShortPartsMax)
            return null;
        Span<Range> ranges = stackalloc Range[count];
        for (int index = 0; index < count; index++)
        {
            int length = ShortLengthOf(input, '$', ref at);
            if (length < 0 || length > input.Length - at || !input[(at + length)..].StartsWith("\r\n"u8))
                return null;
            (ranges[index], at) = (at..(at + length), at + length + 2);
        }

        ReadOnlySpan<byte> name = input[ranges[0]];
        if (at + (count * Request.PartOverheadBytes) > requestBytesMax || name.Length > HeaderBytesMax)
            return null;
        if (!name.SequenceEqual(_lastName.Bytes) && name.ToArray() is var copy)
            _lastName = (copy, new Request(copy).Name);
        var parts = new byte[count][];
        for (int index = 0; index < count; index++)
            parts[index] = index == 0 ? _lastName.Bytes : input[ranges[index]].ToArray();
        return new Request(parts) { Name = _lastName.Text };
    }

    /// <returns>The number of a complete header with one to five digits; else −1.</returns>
    private static int ShortLengthOf(ReadOnlySpan<byte> input, char type, ref int at)
    {
        if (at == input.Length || input[at++] != type)
            return -1;
        (int first, int length) = (at, 0);
        for (; at < input.Length && at < first + 5 && char.IsAsciiDigit((char)input[at]); at++)
            length = (10 * length) + input[at] - '0';
        bool isPlain = at > first && (at == first + 1 || input[first] != '0') && input[at..].StartsWith("\r\n"u8);
        at += 2;
        return isPlain ? length : -1;
    }

    private Request? Next(ref SequenceReader<byte> reader)
    {
        while (_partsMissing <= 0)
        {
            bool isArray = reader.IsNext((byte)'*');
            int inlineBytesMax = IsBeforeLogin ? BeforeLogin.BytesMax : InlineBytesMax;
            if (!TryReadLine(ref reader, isArray ? HeaderBytesMax : inlineBytesMax, out ReadOnlySpan<byte> line))
                return null;
            if (isArray)
                _partsMissing = LengthOf(line, min: -1, requestBytesMax / Request.PartOverheadBytes, "multibulk");
            else if (InlineRequest.Split(line, IsBeforeLogin ? BeforeLogin.PartsMax : int.MaxValue) is { Length: > 0 } parts)
                return HttpLine.Matches(parts) ? throw Http : new Request(parts);
        }

        if (IsBeforeLogin && _partsMissing > BeforeLogin.PartsMax)
            throw RedisException.Protocol($"unauthenticated multibulk length: {BeforeLogin.Limits}");
        for (; _partsMissing > 0; _partsMissing--)
        {
            if (!TryReadPart(ref reader))
                return null;
        }

        Request request = _discardedBytes is null
            ? new Request([.. _parts])
            : new Request(_discardsWatch ? "watch"u8.ToArray() : "discarded"u8.ToArray())
            {
                Discard = _isShed ? DiscardCause.NoMemory : DiscardCause.TooLarge,
            };
        (_discardedBytes, _isShed, _discardsWatch) = (null, false, false);
        _parts.Clear();
        _parts.Capacity = Math.Min(_parts.Capacity, PartsKept);
        HeldBytes = 0;
        return request;
    }

    private bool TryReadPart(ref SequenceReader<byte> reader)
    {
        if (_discardedBytes > 0)
            return TryDiscard(ref reader);
        if (reader.TryPeek(out byte type) && type != '$')
            throw RedisException.Protocol($"expected '$', got '{(char)type}'");
        SequenceReader<byte> ahead = reader;
        if (!TryReadLine(ref ahead, HeaderBytesMax, out ReadOnlySpan<byte> line))
            return false;
        long room = requestBytesMax - HeldBytes - Request.PartOverheadBytes;
        long length = LengthOf(line, min: 0, DiscardsLarge && !IsBeforeLogin ? DiscardedBytesMax : room, "bulk");
        if (length > room || _discardedBytes is not null)
        {
            DropParts();
            (HeldBytes, _discardedBytes) = (0, length + 2);
            reader = ahead;
            return TryDiscard(ref reader);
        }

        if (IsBeforeLogin && HeldBytes + length > BeforeLogin.BytesMax)
            throw RedisException.Protocol($"unauthenticated bulk length: {BeforeLogin.Limits}");
        if (ahead.Remaining < length + 2)
            return false;
        _parts.Add(ahead.UnreadSequence.Slice(0, length).ToArray());
        ahead.Advance(length);
        if (!ahead.IsNext("\r\n"u8, advancePast: true))
            throw RedisException.Protocol("a bulk string is longer than its length says");
        HeldBytes += length + Request.PartOverheadBytes;
        reader = ahead;
        return true;
    }

    private void DropParts()
    {
        _discardsWatch |= _parts is [var name, ..] && Ascii.EqualsIgnoreCase(name, "watch"u8);
        _parts.Clear();
    }

    private bool TryDiscard(ref SequenceReader<byte> reader)
    {
        long bytes = Math.Min(_discardedBytes!.Value, reader.Remaining);
        reader.Advance(bytes);
        return (_discardedBytes -= bytes) == 0;
    }

    private long LengthOf(ReadOnlySpan<byte> header, long min, long max, string kind)
    {
        if (!header.EndsWith("\r"u8) || !Request.TryParseInteger(header[1..^1], out long length) || length < min)
            throw RedisException.Protocol($"invalid {kind} length");
        return length <= max ? length : throw RedisException.Protocol($"invalid {kind} length: a command may have {requestBytesMax} bytes");
    }

    private static bool TryReadLine(scoped ref SequenceReader<byte> reader, int bytesMax, out ReadOnlySpan<byte> line)
    {
        bool isComplete = reader.TryReadTo(out line, (byte)'\n');
        if ((isComplete ? line.Length : reader.Remaining) > bytesMax)
            throw RedisException.Protocol(bytesMax == HeaderBytesMax ? "too big count string" : "too big inline request");
        return isComplete;
    }
}
