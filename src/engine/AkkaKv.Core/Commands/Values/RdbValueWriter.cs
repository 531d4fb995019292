using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Commands.Values;

/// <summary>Writes values in the plainest encodings of Redis. It packs them itself when it loads them.</summary>
internal sealed class RdbValueWriter(RdbOutput output, int versionMax)
{
    // Redis keeps the expiry of a field in 46 bits.
    private const long FieldExpiryMax = (1L << 46) - 1;

    /// <summary>The earliest version that has all encodings so far.</summary>
    public int Version { get; private set; } = RdbVersion.Redis5;

    /// <summary>It writes the earlier one of <see cref="PackedStrings.HasTwoForms"/>.</summary>
    public bool IsPadded { get; init; } = versionMax < RdbVersion.Redis88;

    /// <summary>The streams so far for which that matters.</summary>
    public int StreamsWithTwoForms { get; private set; }

    /// <param name="value">Its members are enumerated twice.</param>
    /// <param name="key">Null in a dump.</param>
    /// <exception cref="RedisException">The version has no such value.</exception>
    public void Write(RdbValue value, byte[]? key)
    {
        switch (value)
        {
            case RdbValue.Text(var bytes):
                Begin(RdbType.String, key);
                output.String(bytes.Span);
                break;
            case RdbValue.Items(CollectionType.Stream, var rows):
                var stream = new RdbStreamWriter(output, versionMax, IsPadded);
                Begin(versionMax >= RdbVersion.Redis7 ? RdbType.StreamWithCounts : RdbType.Stream, key);
                stream.Write(rows);
                StreamsWithTwoForms += stream.HasTwoForms ? 1 : 0;

                // An earlier Redis must refuse what it would misread.
                Version = Math.Max(Version, stream.HasTwoForms && !IsPadded ? versionMax : Math.Min(versionMax, RdbVersion.Redis7));
                break;
            case RdbValue.Items items:
                WriteMembers(items, key);
                break;
            default:
                throw RedisException.Refused("the value is a structure that has no type in Redis");
        }
    }

    private void Begin(RdbType type, byte[]? key)
    {
        output.Byte((int)type);
        if (key is not null)
            output.String(key);
    }

    private void WriteMembers(RdbValue.Items value, byte[]? key)
    {
        (long count, long? earliest) = (0, null);
        foreach ((_, Item item) in value.Members)
            (count, earliest) = (count + 1, item.ExpiresAt is { } end ? Math.Min(end, earliest ?? FieldExpiryMax) : earliest);
        RdbType type = TypeOf(value.Type, expires: earliest is not null);
        Version = earliest is null ? Version : Math.Max(Version, type == RdbType.ExpiringHash ? RdbVersion.Redis74 : versionMax);
        Begin(type, key);
        if (type == RdbType.ExpiringHash)
            output.Integer(earliest!.Value);
        output.Number(count);
        foreach ((byte[] name, Item item) in value.Members)
        {
            if (type == RdbType.ExpiringHash)
                output.Number(item.ExpiresAt is { } end ? Math.Min(end, FieldExpiryMax) - earliest!.Value + 1 : 0);
            if (value.Type != CollectionType.List)
                output.String(name);
            if (value.Type is CollectionType.List or CollectionType.Hash)
                output.String(item.Value);
            if (type is RdbType.SortedSet or RdbType.ValkeyExpiringHash)
                output.Integer(type == RdbType.SortedSet ? BitConverter.DoubleToInt64Bits(item.Score) : item.ExpiresAt ?? -1);
        }
    }

    private RdbType TypeOf(CollectionType type, bool expires) => (type, expires) switch
    {
        (CollectionType.List, false) => RdbType.List,
        (CollectionType.Set, false) => RdbType.Set,
        (CollectionType.SortedSet, false) => RdbType.SortedSet,
        (CollectionType.Hash, false) => RdbType.Hash,
        (CollectionType.Hash, _) when versionMax == RdbVersion.Valkey9 => RdbType.ValkeyExpiringHash,
        (CollectionType.Hash, _) when versionMax >= RdbVersion.Redis74 => RdbType.ExpiringHash,
        _ => throw RedisException.Refused($"some of its items expire, which RDB version {versionMax} cannot express"),
    };
}
