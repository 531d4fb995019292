using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The internal commands by which a transaction reads a key as a whole.</summary>
internal static class TransactionSteps
{
    /// <summary>The bound of a dump on which a script runs its commands ahead of the primary.</summary>
    public const int CopyBytesMax = 1 << 10;

    /// <summary>Its reply changes with each write of the key, and at its expiry. Only a transaction runs it.</summary>
    public const string VersionName = "kv.version";

    private const string DumpName = "kv.dump";

    public static KeyCommand[] All => [KeyCommand.Read(DumpName, 3, Dump) with { IsInternal = true }];

    /// <summary>Its reply is null when the value is larger.</summary>
    public static Request DumpRequest(ReadOnlyMemory<byte> key, long bytesMax) =>
        Request.Of(DumpName, key.ToArray(), Request.Digits(bytesMax));

    public static bool AsksForCopy(Request request) => request.Name == DumpName && request.Integer(2) == CopyBytesMax;

    /// <summary>The value in a dump, and the time at its primary.</summary>
    public static (StoredValue? Value, long Now) Load(Reply dump)
    {
        Request parts = RequestParser.ReadAll(dump.Bytes) is [{ Count: 1 or 4 } only] ? only : throw RedisException.OtherRelease;
        if (parts.Count == 1)
            return (null, parts.Integer(0));
        string? type = parts[2].Length == 0 ? null : Encoding.Latin1.GetString(parts[2]);
        return (StoredValue.Of(parts[1], type, parts.Integer(3) is not 0 and var end ? end : null), parts.Integer(0));
    }

    private static Reply Dump(KeyState key, Request request) => key.Value switch
    {
        null => Reply.Bulks([Request.Digits(key.Now)]),
        var value when value.Size > request.Integer(2) => key.Resp.Null,
        var value => Reply.Bulks([Request.Digits(key.Now), .. GenericCommands.StoreRequest([], value, replaces: true).Parts[2..5]]),
    };
}
