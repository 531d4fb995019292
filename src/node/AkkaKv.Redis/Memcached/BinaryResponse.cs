using System.Buffers.Binary;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Memcached;

/// <summary>Translates the replies of the text protocol to responses of the binary protocol.</summary>
internal static class BinaryResponse
{
    private static readonly (string Start, BinaryStatus Status)[] Errors =
    [
        ("ERROR", BinaryStatus.UnknownCommand),
        (MemcachedText.TooLarge.Message, BinaryStatus.TooLarge),
        ("CLIENT_ERROR cannot increment", BinaryStatus.NotANumber),
        ("CLIENT_ERROR unauthenticated", BinaryStatus.AuthenticationError),
        ("CLIENT_ERROR authentication", BinaryStatus.AuthenticationError),
        ("CLIENT_ERROR permission", BinaryStatus.AuthenticationError),
        ("CLIENT_ERROR", BinaryStatus.InvalidArguments),
        ("OOM", BinaryStatus.OutOfMemory),
        ("BUSY", BinaryStatus.Busy),
        ("TRYAGAIN", BinaryStatus.TemporaryFailure),
        ("LOADING", BinaryStatus.TemporaryFailure),
    ];

    /// <param name="reply">That of the command which the request was translated to, or an error.</param>
    public static Reply Of(BinaryRequest request, Reply reply)
    {
        (BinaryHeader header, BinaryCommand command) = (request.Header, request.Command);
        if (reply.IsError)
            return OfError(header, reply);
        BinaryStatus status = StatusOf(command, reply.Bytes.Span);
        if (command.IsQuiet && status == (command.IsRetrieval ? BinaryStatus.NotFound : BinaryStatus.Success))
            return Reply.None;
        return new(status switch
        {
            BinaryStatus.Success => OfSuccess(request, reply),
            BinaryStatus.NotFound when command.ReturnsKey => header.Response(status, key: request.Key),
            BinaryStatus.NotFound => header.Response(status, "Not found"u8),
            BinaryStatus.Exists => header.Response(status, "Data exists for key."u8),
            _ => header.Response(status, "Not stored."u8),
        });
    }

    /// <summary>The value is the text of the error.</summary>
    public static Reply OfError(BinaryHeader header, Reply error)
    {
        string text = error.Text;
        BinaryStatus status = Errors.Where(known => text.StartsWith(known.Start, StringComparison.Ordinal))
            .Select(static known => known.Status).FirstOrDefault(BinaryStatus.InternalError);
        return new(header.Response(status, error.Bytes.Span[1..^2]));
    }

    private static BinaryStatus StatusOf(BinaryCommand command, ReadOnlySpan<byte> reply) =>
        (reply.Length == "NS\r\n".Length ? MemcachedText.Of(reply[..2]) : "", command.Name) switch
        {
            ("EN" or "NF", _) or ("NS", "replace") => BinaryStatus.NotFound,
            ("EX", _) or ("NS", "add") => BinaryStatus.Exists,
            ("NS", _) => BinaryStatus.NotStored,
            _ => BinaryStatus.Success,
        };

    private static byte[] OfSuccess(BinaryRequest request, Reply reply)
    {
        BinaryHeader header = request.Header;
        return request.Command.Name switch
        {
            "gets" or "gats" => OfItem(request, reply),
            "set" or "add" or "replace" or "append" or "prepend" => header.Response(BinaryStatus.Success, cas: VersionOf(reply)),
            "incr" or "decr" => header.Response(BinaryStatus.Success, NumberOf(reply), VersionOf(reply)),
            "version" => header.Response(BinaryStatus.Success, MemcachedText.BytesOf(WordsOf(reply)[1])),
            "stats" => OfStatistics(header, reply),
            BinaryCommand.ListMechanisms => header.Response(BinaryStatus.Success, reply.Bytes.Span[..^2]),
            BinaryCommand.Login => header.Response(BinaryStatus.Success, "Authenticated"u8),
            _ => header.Response(BinaryStatus.Success),
        };
    }

    // VALUE key flags bytes version. The key is skipped by its length, because it may contain spaces and line ends.
    private static byte[] OfItem(BinaryRequest request, Reply reply)
    {
        var afterKey = new Reply(reply.Bytes[("VALUE ".Length + request.Key.Length + 1)..]);
        string[] words = WordsOf(afterKey);
        return request.Header.Response(
            BinaryStatus.Success,
            afterKey.Rest.Bytes.Span[..^2],
            ulong.Parse(words[2], provider: null),
            request.Command.ReturnsKey ? request.Key : [],
            uint.Parse(words[0], provider: null));
    }

    // Each figure is a response, and an empty one is the end.
    private static byte[] OfStatistics(BinaryHeader header, Reply reply) =>
    [
        .. MemcachedText.Of(reply.Bytes.Span).Split("\r\n")[..^2].Select(static line => line.Split(' ', 3)).SelectMany(figure =>
            header.Response(BinaryStatus.Success, MemcachedText.BytesOf(figure[2]), key: MemcachedText.BytesOf(figure[1]))),
        .. header.Response(BinaryStatus.Success),
    ];

    private static byte[] NumberOf(Reply reply)
    {
        byte[] number = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, MemcachedText.Number<ulong>(reply.Rest.Bytes.Span[..^2]));
        return number;
    }

    // The flag c ends the line of a meta command.
    private static ulong VersionOf(Reply reply) => ulong.Parse(WordsOf(reply)[^1].AsSpan(1), provider: null);

    private static string[] WordsOf(Reply reply) => MemcachedText.Of(reply.Bytes.Span[..reply.Bytes.Span.IndexOf((byte)'\r')]).Split(' ');
}
