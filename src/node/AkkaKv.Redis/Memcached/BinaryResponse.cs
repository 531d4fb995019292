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
        BinaryStatus status = StatusOf(command, reply.Start);
        if (command.IsQuiet && status == (command.IsRetrieval ? BinaryStatus.NotFound : BinaryStatus.Success))
            return Reply.None;
        return status switch
        {
            BinaryStatus.Success => OfSuccess(request, reply),
            BinaryStatus.NotFound when command.ReturnsKey => header.Response(status, key: request.Key),
            BinaryStatus.NotFound => header.Response(status, "Not found"),
            BinaryStatus.Exists => header.Response(status, "Data exists for key."),
            _ => header.Response(status, "Not stored."),
        };
    }

    /// <summary>The value is the text of the error.</summary>
    public static Reply OfError(BinaryHeader header, Reply error)
    {
        string text = error.Text;
        BinaryStatus status = Errors.Where(known => text.StartsWith(known.Start, StringComparison.Ordinal))
            .Select(static known => known.Status).FirstOrDefault(BinaryStatus.InternalError);
        return header.Response(status, MemcachedText.Of(error.Bytes.Span[1..^2]));
    }

    private static BinaryStatus StatusOf(BinaryCommand command, ReadOnlySpan<byte> reply) =>
        (reply.Length == "NS\r\n".Length ? MemcachedText.Of(reply[..2]) : "", command.Name) switch
        {
            ("EN" or "NF", _) or ("NS", "replace") => BinaryStatus.NotFound,
            ("EX", _) or ("NS", "add") => BinaryStatus.Exists,
            ("NS", _) => BinaryStatus.NotStored,
            _ => BinaryStatus.Success,
        };

    private static Reply OfSuccess(BinaryRequest request, Reply reply)
    {
        BinaryHeader header = request.Header;
        return request.Command.Name switch
        {
            "gets" or "gats" => OfItem(request, reply),
            "touch" => OfTouch(header, FieldsOf(reply.Start)),
            "set" or "add" or "replace" or "append" or "prepend" => header.Response(BinaryStatus.Success, cas: VersionOf(reply)),
            "incr" or "decr" => header.Response(BinaryStatus.Success, NumberOf(reply), VersionOf(reply)),
            "version" => header.Response(BinaryStatus.Success, FieldsOf(reply.Start)[1]),
            "stats" => OfStatistics(header, reply),
            BinaryCommand.ListMechanisms => header.Response(BinaryStatus.Success, FieldsOf(reply.Start)[0]),
            BinaryCommand.Login => header.Response(BinaryStatus.Success, "Authenticated"),
            _ => header.Response(BinaryStatus.Success),
        };
    }

    // VALUE key flags bytes version. The key is skipped by its length, because it may contain spaces and line ends.
    private static Reply OfItem(BinaryRequest request, Reply reply)
    {
        string[] fields = FieldsOf(reply.Start[("VALUE ".Length + request.Key.Length + 1)..]);
        ReadOnlyMemory<byte> value = SharedReply.Of(reply)?.Parts[1] ?? reply.Bytes[^(int.Parse(fields[1], provider: null) + 2)..^2];
        (uint flags, ulong version) = (uint.Parse(fields[0], provider: null), ulong.Parse(fields[2], provider: null));
        return request.Header.Response(BinaryStatus.Success, value, version, request.Command.ReturnsKey ? request.Key : [], flags);
    }

    // HD version flags.
    private static Reply OfTouch(BinaryHeader header, string[] fields) => fields is [_, var version, var flags]
        ? header.Response(BinaryStatus.Success, default, ulong.Parse(version, provider: null), [], uint.Parse(flags, provider: null))
        : header.Response(BinaryStatus.Success, default, cas: 0, [], flags: 0);

    // Each figure is a response, and an empty one is the end.
    private static Reply OfStatistics(BinaryHeader header, Reply reply) => Reply.Join(
    [
        .. MemcachedText.Of(reply.Bytes.Span).Split("\r\n")[..^2].Select(static line => line.Split(' ', 3))
            .Select(figure => header.Response(BinaryStatus.Success, figure[2], key: MemcachedText.BytesOf(figure[1]))),
        header.Response(BinaryStatus.Success),
    ]);

    private static string NumberOf(Reply reply)
    {
        Span<byte> number = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(number, MemcachedText.Number<ulong>(reply.Rest.Bytes.Span[..^2]));
        return MemcachedText.Of(number);
    }

    // The flag c ends the line of a meta command.
    private static ulong VersionOf(Reply reply) => ulong.Parse(FieldsOf(reply.Start)[^1].AsSpan(1), provider: null);

    private static string[] FieldsOf(ReadOnlySpan<byte> line) => MemcachedText.Of(line[..line.IndexOf((byte)'\r')]).Split(' ');
}
