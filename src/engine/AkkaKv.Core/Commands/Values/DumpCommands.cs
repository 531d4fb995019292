using System.Buffers.Binary;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Commands.Values;

/// <summary>DUMP and RESTORE. A payload is one value as in an RDB file, the version of that format, and a checksum.</summary>
internal static class DumpCommands
{
    private const int FooterBytes = sizeof(ushort) + sizeof(ulong);

    public static KeyCommand[] All =>
    [
        KeyCommand.Read("dump", 2, Dump),
        KeyCommand.Write("restore", -4, Restore),

        // The MIGRATE of a Redis Cluster sends this name.
        KeyCommand.Write("restore-asking", -4, Restore),
    ];

    /// <summary>The value in a payload.</summary>
    /// <exception cref="RedisException">The checksum is wrong.</exception>
    /// <exception cref="RdbException">The value is malformed. Its members may throw that too.</exception>
    public static RdbValue ValueOf(byte[] payload, long expandedBytesMax = long.MaxValue)
    {
        if (payload.Length <= FooterBytes || Crc64.Of(payload.AsSpan(..^8)) != BinaryPrimitives.ReadUInt64LittleEndian(payload.AsSpan(^8)))
            throw new RedisException("ERR DUMP payload version or checksum are wrong");
        var input = new RdbInput(new MemoryStream(payload, 0, payload.Length - FooterBytes)) { ExpandedBytesLeft = expandedBytesMax };
        return new RdbValueReader(input, BinaryPrimitives.ReadUInt16LittleEndian(payload.AsSpan(^FooterBytes))).Read((RdbType)input.Byte());
    }

    /// <summary>True when two payloads differ at most in their footers. Other payloads may have the same value too.</summary>
    public static bool HaveSameBody(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) =>
        left.Length > FooterBytes && left.Length == right.Length && left[..^FooterBytes].SequenceEqual(right[..^FooterBytes]);

    /// <summary>The reply of DUMP.</summary>
    public static Reply PayloadOf(RdbValue value)
    {
        using var payload = new MemoryStream();
        var output = new RdbOutput(payload);
        var writer = new RdbValueWriter(output, RdbVersion.Redis88);
        writer.Write(value, key: null);
        output.Integer(writer.Version, sizeof(ushort));
        output.Integer((long)Crc64.Of(payload.GetBuffer().AsSpan(0, (int)payload.Length)));
        return Reply.Bulk(payload.GetBuffer().AsMemory(0, (int)payload.Length));
    }

    private static Reply Dump(KeyState key, Request request)
    {
        if (key.Value is not { } value)
            return key.Resp.Null;
        if (value is { IsString: false, Size: > StructureLimits.WalkedBytesMax })
            throw TooLarge(request, "akkakv export");
        if (value.Collection is { } all && Walk.PassesWindow(key, all, all.Count))
            return key.Resp.Null;
        key.RequireReplySize(value.Size);
        return PayloadOf(RdbValue.Of(value));
    }

    private static Reply Restore(KeyState key, Request request)
    {
        (bool replaces, bool isAbsolute) = OptionsOf(request);
        if (key.Value is not null && !replaces)
            throw new RedisException("BUSYKEY Target key name already exists.");
        long? expiresAt = request.Integer(2) switch
        {
            < 0 => throw new RedisException("ERR Invalid TTL value, must be >= 0"),
            0 => null,
            _ => ExpiryCommands.TimeOf(key, request, 2, isAbsolute ? "pxat" : "px"),
        };
        try
        {
            key.Set(ValueOf(request[3], Math.Max(key.ValueBytesMax, StructureLimits.WalkedBytesMax)) switch
            {
                RdbValue.Text(var bytes) => new StoredValue(bytes, ContentType: null, expiresAt),
                RdbValue.Items items => StoredValue.Of(CollectionOf(items, key, request), expiresAt),
                var other => throw RedisException.Refused($"the value is {((RdbValue.Foreign)other).Kind}, which AkkaKv does not have"),
            });
            return Reply.Ok;
        }
        catch (RdbException malformed)
        {
            // It may be a limit or an encoding that only Redis has.
            throw RedisException.Refused($"Bad data format: {malformed.Message}");
        }
    }

    private static Collection CollectionOf(RdbValue.Items value, KeyState key, Request request)
    {
        long bytes = 0;
        Member[] members = [.. value.Members.Where(one => (bytes += Member.BytesOf(one.Name, one.Item)) <= StructureLimits.WalkedBytesMax
            ? one.Item.ExpiresAt is not { } end || end > key.Now
            : throw TooLarge(request, "akkakv import"))];
        Collection collection = new Collection(value.Type) is var empty && value.Type == CollectionType.List
            ? empty.Splice(0, 0, members.Select(static one => one.Item))
            : empty.With(members.Select(static one => (one.Name, (Item?)one.Item)));
        return bytes > 0 && collection.Count == members.Length ? collection : throw new RdbException("it has no members, or one twice");
    }

    private static RedisException TooLarge(Request request, string remedy) =>
        RedisException.TooMuchWork($"'{request.Name}' takes a collection of {StructureLimits.WalkedBytesMax} bytes. Use '{remedy}'.");

    // The last two only steer the eviction of Redis.
    private static (bool Replaces, bool IsAbsolute) OptionsOf(Request request)
    {
        (bool replaces, bool isAbsolute, string? eviction) = (false, false, null);
        for (int at = 4; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "replace": replaces = true; break;
                case "absttl": isAbsolute = true; break;
                case ("idletime" or "freq") and var option when (eviction ??= option) == option:
                    if (request.Integer(++at) < 0 && option == "idletime")
                        throw new RedisException("ERR Invalid IDLETIME value, must be >= 0");
                    if (request.Integer(at) is < 0 or > 255 && option == "freq")
                        throw new RedisException("ERR Invalid FREQ value, must be >= 0 and <= 255");
                    break;
                default: throw RedisException.Syntax;
            }
        }

        return (replaces, isAbsolute);
    }
}
