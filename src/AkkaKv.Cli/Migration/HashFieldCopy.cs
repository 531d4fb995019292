using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>Copies the present state of the fields of a large hash that some commands have named.</summary>
/// <remarks>Repeating the commands would not do: the cluster may have hidden a field before its prolongation arrives.</remarks>
/// <param name="firstExpiry">See <see cref="FirstExpiry"/>.</param>
internal sealed class HashFieldCopy(RespServer source, RespServer target, RedisKey key, long firstExpiry)
{
    private const int FieldsPerRead = 256;
    private const int Absent = -2;

    /// <summary>The earliest expiry that any field has had; the largest number for none.</summary>
    public long FirstExpiry { get; private set; } = firstExpiry;

    /// <summary>False when Redis has only removed fields that have expired in the cluster too.</summary>
    public bool HasChanged { get; private set; }

    /// <returns>Null for a command that may change more than the fields that it names.</returns>
    public static IEnumerable<byte[]>? FieldsOf(Request command) => command.Name switch
    {
        "hset" or "hmset" or "hsetnx" or "hincrby" or "hincrbyfloat" => command.Parts.Skip(2).Where(static (_, at) => at % 2 == 0),
        "hdel" => command.Parts.Skip(2),
        "hsetex" => Listed(command, partsPerField: 2),
        "hexpire" or "hpexpire" or "hexpireat" or "hpexpireat" or "hpersist" or "hgetex" or "hgetdel" => Listed(command, partsPerField: 1),
        _ => null,
    };

    /// <returns>False when the whole key must be copied.</returns>
    public async Task<bool> TryCopyAsync(Request[] commands)
    {
        if (commands.Any(static command => FieldsOf(command) is null))
            return false;

        // Earlier releases of Redis have no command that shows the expiry of a field.
        bool mayExpire = FirstExpiry < long.MaxValue || commands.Any(static one => one.Name.Contains("ex", StringComparison.Ordinal));
        foreach (byte[][] names in commands.SelectMany(static one => FieldsOf(one)!).Distinct(BytesComparer.Instance).Chunk(FieldsPerRead))
        {
            Request expiries = mayExpire ? key.Command("hpexpiretime", ["fields", names.Length, .. names]) : Request.Of("ping");
            RespValue[] read = await source.AskAsync(key.Database, [key.Command("hmget", [.. names]), expiries]);
            if (Array.Exists(read, static reply => reply.IsError))
                return false;
            Request[] writes =
                [.. names.SelectMany((name, at) => WritesOf(name, read[0].Items[at].Bytes, read[1].Items.ElementAtOrDefault(at).Number))];
            RespValue[] replies = await target.AskAsync(key.Database, writes);
            if (Array.Exists(replies, static reply => reply.IsError))
                return false;
            HasChanged |= writes.Where((write, at) => write.Name != "hdel" || replies[at].Number > 0).Any();
        }

        return true;
    }

    private static IEnumerable<byte[]>? Listed(Request command, int partsPerField) =>
        Enumerable.Range(2, command.Count).FirstOrDefault(at => command.Keyword(at) == "fields") is > 0 and var keyword
            ? command.Parts.Skip(keyword + 2).Where((_, at) => at % partsPerField == 0)
            : null;

    private Request[] WritesOf(byte[] name, byte[]? value, long? expiresAt)
    {
        if (value is null || expiresAt == Absent)
            return [key.Command("hdel", name)];
        if (expiresAt is not (> 0 and long end))
            return [key.Command("hset", name, value)];
        FirstExpiry = Math.Min(FirstExpiry, end);
        return [key.Command("hset", name, value), key.Command("hpexpireat", end, "fields", 1, name)];
    }
}
