using System.Buffers.Binary;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Memcached;

/// <summary>Translates a request of the binary protocol to the commands of the text protocol.</summary>
/// <remarks>Source: "BinaryProtocolRevamped" in the wiki of memcached.</remarks>
/// <param name="request">Its parts are the header, the extras, the key and the value. Only the header is left of a too large one.</param>
internal sealed class BinaryRequest(Request request)
{
    // As the expiry of an increment: an absent item is not created.
    private const uint NoInitialValue = uint.MaxValue;

    public BinaryHeader Header { get; } = BinaryHeader.Of(request[0]);

    public BinaryCommand Command => field ??= BinaryCommand.Of(Header.Opcode);

    public byte[] Key => request[2];

    public byte[] Value => request[3];

    private byte[] Extras => request[1];

    private string[] Condition => Header.Cas == 0 ? [] : [$"C{Header.Cas}"];

    /// <summary>False for a request of the text protocol.</summary>
    public static bool IsOne(Request request) => request.Parts is [[BinaryHeader.RequestMagic, ..], ..];

    /// <summary>The text command, with its arguments unless they are those of an item.</summary>
    /// <exception cref="RedisException">The request is too large, or has a part that its command does not take.</exception>
    public Request AsText()
    {
        if (request.Count == 1)
            throw MemcachedText.TooLarge;
        bool hasExtras = Extras.Length == Command.ExtrasBytes || (Command.Name == "flush_all" && Extras is []);
        if (Command != BinaryCommand.Unknown && (!hasExtras || (Value is not [] && !Command.TakesValue)))
            throw MemcachedText.ClientError($"invalid arguments: the extras or the value do not fit {Command.Name}");
        return Command.Name is "flush_all" or "verbosity" && Extras is not [] ? Request.Of(Command.Name, Request.Digits(NumberAt(0)))
            : Key is [] ? Request.Of(Command.Name)
            : Request.Of(Command.Name, Key);
    }

    /// <param name="login">A touch shows the version and the flags only to a user that may read them.</param>
    /// <returns>Null when the request is not one for an item.</returns>
    /// <exception cref="RedisException">The key is invalid.</exception>
    public ItemRequest? OnItem(ClientLogin login) => Command.Name switch
    {
        "gets" => Item(ItemCommands.Fetch, "c", "v"),
        "gats" => Item(ItemCommands.Touch, "c", "v", $"T{ExpiryAt(0)}"),
        "touch" when login.Allows(Permissions.Read, MemcachedDispatcher.Bucket, Key) => Item(ItemCommands.Touch, "c", $"T{ExpiryAt(0)}"),
        "touch" => Item(ItemCommands.Touch, $"T{ExpiryAt(0)}"),
        "set" => Storage("MS"),
        "add" => Storage("ME"),
        "replace" => Storage("MR"),
        "append" => Item(ItemCommands.Set, ["c", "MA", .. Condition]),
        "prepend" => Item(ItemCommands.Set, ["c", "MP", .. Condition]),
        "delete" => Item(ItemCommands.Delete, Condition),
        "incr" => Arithmetic("M+"),
        "decr" => Arithmetic("M-"),
        _ => null,
    };

    // As in memcached, a version turns each of the three into a compare-and-swap.
    private ItemRequest Storage(string mode) =>
        Item(ItemCommands.Set, "c", $"F{NumberAt(0)}", $"T{ExpiryAt(4)}", Condition is [var version] ? version : mode);

    private ItemRequest Arithmetic(string mode)
    {
        ulong delta = BinaryPrimitives.ReadUInt64BigEndian(Extras), initial = BinaryPrimitives.ReadUInt64BigEndian(Extras.AsSpan(8));
        string[] creation = NumberAt(16) == NoInitialValue ? [] : [$"J{initial}", $"N{ExpiryAt(16)}"];
        return Item(ItemCommands.Arithmetic, ["c", "v", mode, $"D{delta}", .. creation, .. Condition]);
    }

    private ItemRequest Item(KeyCommand command, params string[] flags) =>
        ItemRequest.Of(command, Key, flags, static reply => reply) with { Value = Value };

    private uint NumberAt(int offset) => BinaryPrimitives.ReadUInt32BigEndian(Extras.AsSpan(offset));

    // The text protocol ends in 2038, and clients send the largest number to mean "as long as possible".
    private uint ExpiryAt(int offset) => Math.Min(NumberAt(offset), int.MaxValue);
}
