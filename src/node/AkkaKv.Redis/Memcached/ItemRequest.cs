using System.Buffers.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Memcached;

/// <summary>A client's request, translated to one of the <see cref="ItemCommands"/> for each of its keys.</summary>
/// <param name="Show">Makes the client's reply for a key from that of the command, unless that is an error.</param>
internal sealed record ItemRequest(KeyCommand Command, byte[][] Keys, byte[][] Flags, Func<Reply, Reply> Show)
{
    private const int KeyBytesMax = 250;
    private const int FlagsMax = 20;
    private const string BadTime = "invalid exptime argument";

    private static readonly Reply EndLine = MemcachedText.Line("END");

    public byte[] Value { get; init; } = [];

    /// <summary>Follows the reply for the last key.</summary>
    public Reply End { get; private init; }

    /// <summary>Whether the client reads no reply, so that even an error would be taken for the reply to its next request.</summary>
    public static bool HasNoReply(Request request) => request.Name switch
    {
        "set" or "add" or "replace" or "append" or "prepend" or "cas" => request.Keyword(request.Count - 2) == "noreply",
        "delete" when request.Count == 2 => false,
        "delete" or "incr" or "decr" or "touch" or "flush_all" or "verbosity" => request.Keyword(request.Count - 1) == "noreply",
        _ => false,
    };

    /// <summary>Whether it is an mg with the flag q. Clients send many of these, and then an mn.</summary>
    public static bool IsQuietGet(Request request) =>
        request is { Name: "mg", Count: > 2 } && Array.FindIndex(request.Parts, 2, static flag => flag is [(byte)'q']) > 0;

    /// <returns>Null when the request is not one for items.</returns>
    /// <exception cref="RedisException">An argument is malformed.</exception>
    public static ItemRequest? Of(Request request) => (request.Name, request.Count - (HasNoReply(request) ? 1 : 0)) switch
    {
        ("get" or "gets", >= 2) => Retrieval(ItemCommands.Fetch, request, firstKey: 1),
        ("gat" or "gats", >= 3) => Retrieval(ItemCommands.Touch, request, firstKey: 2, TimeFlag(request[1], BadTime)),
        ("set", 6) => Storage(request, "MS"),
        ("add", 6) => Storage(request, "ME"),
        ("replace", 6) => Storage(request, "MR"),
        ("append", 6) => Storage(request, "MA"),
        ("prepend", 6) => Storage(request, "MP"),
        ("cas", 7) => Storage(request, $"C{MemcachedText.Number<ulong>(request[5])}"),
        ("delete", var count) when count == 2 || (count == 3 && request.Keyword(2) == "0") =>
            Classic(ItemCommands.Delete, request, "DELETED"),
        ("incr", 3) => Arithmetic(request, "M+"),
        ("decr", 3) => Arithmetic(request, "M-"),
        ("touch", 3) => Classic(ItemCommands.Touch, request, "TOUCHED", TimeFlag(request[2], BadTime)),
        ("mg", >= 2) => Meta(ChangesItem(request) ? ItemCommands.Get : ItemCommands.Peek, request, 2.., "EN"),
        ("ms", >= 4) => Meta(ItemCommands.Set, request, 3..^1, "HD") with { Value = request.Parts[^1] },
        ("md", >= 2) => Meta(ItemCommands.Delete, request, 2.., "HD"),
        ("ma", >= 2) => Meta(ItemCommands.Arithmetic, request, 2.., "HD"),
        ("me", >= 2) => Meta(ItemCommands.Debug, request, 2.., "EN"),
        _ => null,
    };

    /// <exception cref="RedisException">The key is empty or too long.</exception>
    public static ItemRequest Of(KeyCommand command, byte[] key, string[] flags, Func<Reply, Reply> show) =>
        new(command, [Checked(key)], Array.ConvertAll(flags, MemcachedText.BytesOf), show);

    /// <summary>The request that <see cref="ItemCall"/> reads.</summary>
    public Request For(byte[] key) =>
        Request.Of(Command.Name, [key, Value, Request.Digits(Random.Shared.Next(1 << ItemCall.RandomBits)), .. Flags]);

    /// <summary>Whether the flags of an mg make it a write.</summary>
    public static bool ChangesItem(Request get) => Array.Exists(get.Parts[2..], static flag => "NRT"u8.Contains(flag[0]));

    private static string TimeFlag(byte[] seconds, string fault) => $"T{MemcachedText.Number<int>(seconds, fault)}";

    private static ItemRequest Retrieval(KeyCommand command, Request request, int firstKey, params string[] flags)
    {
        string[] all = request.Name is "gets" or "gats" ? ["v", "c", .. flags] : ["v", .. flags];
        byte[][] keys = Array.ConvertAll(request.Parts[firstKey..], Checked);
        return new(command, keys, Array.ConvertAll(all, MemcachedText.BytesOf), Hiding("EN")) { End = EndLine };
    }

    private static ItemRequest Storage(Request request, string condition)
    {
        string[] flags = [condition, $"F{MemcachedText.Number<uint>(request[2])}", TimeFlag(request[3], MemcachedText.BadFormat)];
        return Classic(ItemCommands.Set, request, "STORED", flags) with { Value = request.Parts[^1] };
    }

    private static ItemRequest Arithmetic(Request request, string mode) => Classic(
        ItemCommands.Arithmetic, request, "", mode, "v", $"D{MemcachedText.Number<ulong>(request[2], "invalid numeric delta argument")}");

    private static ItemRequest Classic(KeyCommand command, Request request, string success, params string[] flags) =>
        Of(command, request[1], flags, reply => CodeOf(reply) switch
        {
            "VA" => reply.Rest,
            "HD" => MemcachedText.Line(success),
            "NS" => MemcachedText.Line("NOT_STORED"),
            "EX" => MemcachedText.Line("EXISTS"),
            _ => MemcachedText.Line("NOT_FOUND"),
        });

    /// <param name="quietCode">The reply that the flag q hides.</param>
    private static ItemRequest Meta(KeyCommand command, Request request, Range flagParts, string quietCode)
    {
        byte[] key = Checked(request[1]);
        byte[][] parts = request.Parts[flagParts];
        MetaFlags flags = parts.Length <= FlagsMax ? new(parts) : throw MemcachedText.ClientError("options flags are too long");
        return new(command, [flags.Has('b') ? Decoded(key) : key], parts, Hiding(flags.Has('q') ? quietCode : null));
    }

    private static byte[] Decoded(byte[] key) =>
        Base64.IsValid(key) ? Convert.FromBase64String(MemcachedText.Of(key)) : throw MemcachedText.ClientError("error decoding key");

    private static Func<Reply, Reply> Hiding(string? code) => reply => CodeOf(reply) == code ? Reply.None : reply;

    private static string CodeOf(Reply reply) => MemcachedText.Of(reply.Start[..2]);

    private static byte[] Checked(byte[] key) =>
        key.Length is > 0 and <= KeyBytesMax ? key : throw MemcachedText.ClientError(MemcachedText.BadFormat);
}
