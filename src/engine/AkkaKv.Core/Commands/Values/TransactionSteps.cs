using System.Text;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The internal commands by which a transaction reads a key as a whole.</summary>
internal static class TransactionSteps
{
    /// <summary>The bound of a dump on which a script runs its commands ahead of the leader.</summary>
    public const int CopyBytesMax = 1 << 10;

    /// <summary>Its reply changes with each write of the key, and at its expiry. Only a transaction runs it.</summary>
    public const string VersionName = "kv.version";

    /// <summary>Keeps other transactions from changing the keys that begin with its argument. Only a log's leader runs it.</summary>
    public const string RangeName = "kv.range";

    private const string DumpName = "kv.dump";
    private const string MembersName = "kv.dumpmembers";

    public static KeyCommand[] All =>
    [
        KeyCommand.Read(DumpName, 3, static (key, request) => Dump(key, key.Value, request.Integer(2))) with { IsInternal = true },
        KeyCommand.Read(MembersName, -2, DumpMembers) with { IsInternal = true },
    ];

    /// <summary>Its reply is null when the value is larger.</summary>
    public static Request DumpRequest(ReadOnlyMemory<byte> key, long bytesMax) =>
        Request.Of(DumpName, key.ToArray(), Request.Digits(bytesMax));

    /// <summary>Dumps a part of a set or a sorted set, which has all of these members that the whole one has.</summary>
    public static Request MembersRequest(ReadOnlyMemory<byte> key, IEnumerable<byte[]> names) =>
        Request.Of(MembersName, [key.ToArray(), .. names]);

    public static bool AsksForCopy(Request request) => request.Name == DumpName && request.Integer(2) == CopyBytesMax;

    /// <summary>The value in a dump, and the time at its leader.</summary>
    public static (StoredValue? Value, long Now) Load(Reply dump)
    {
        Request parts = RequestParser.ReadAll(dump.Bytes) is [{ Count: 1 or 4 } only] ? only : throw RedisException.OtherRelease;
        if (parts.Count == 1)
            return (null, parts.Integer(0));
        string? type = parts[2].Length == 0 ? null : Encoding.Latin1.GetString(parts[2]);
        return (StoredValue.Of(parts[1], type, parts.Integer(3) is not 0 and var end ? end : null), parts.Integer(0));
    }

    /// <summary>A dump as a key on which commands run as at its leader.</summary>
    public static KeyState StateOf(Reply dump, int valueBytesMax, Func<int, int> draw)
    {
        (StoredValue? value, long now) = Load(dump);
        return new KeyState(value, now, valueBytesMax) { IsOrdered = true, HasLargeStructures = true, Draw = draw };
    }

    // The first member keeps the type of a part that would be empty.
    private static Reply DumpMembers(KeyState key, Request request)
    {
        if (key.Value?.Collection is not { Type: CollectionType.Set or CollectionType.SortedSet } all)
            return key.Value is null ? Dump(key, value: null) : throw RedisException.WrongType;
        IEnumerable<byte[]> names = request.Parts.Skip(2).Concat(all.Names.Take(1));
        return Dump(key, StoredValue.Of(new Collection(all.Type).With(names.Select(name => (name, all[name]))), expiresAt: null));
    }

    private static Reply Dump(KeyState key, StoredValue? value, long bytesMax = long.MaxValue) => value switch
    {
        null => Reply.Bulks([Request.Digits(key.Now)]),
        _ when value.Size > bytesMax => key.Resp.Null,
        _ => Reply.Bulks([Request.Digits(key.Now), .. GenericCommands.StoreRequest([], value, replaces: true).Parts[2..5]]),
    };
}
