using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Commands.Values;

/// <summary>Reads values in all encodings of Redis and Valkey. Members are read as they are enumerated.</summary>
internal sealed class RdbValueReader(RdbInput input, int version)
{
    private const string ModuleLetters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

    private Dictionary<ulong, byte[][]> Templates => field ??= [];

    /// <summary>A time that the store can keep.</summary>
    public static long ExpiryOf(long millis) => Math.Clamp(millis, 1, ExpiryCommands.LatestMillis);

    /// <exception cref="RdbException">The value is malformed, or its encoding is unknown.</exception>
    public RdbValue Read(RdbType type) =>
        Begin(type) is var value && value is RdbValue.Items items ? items with { Members = input.WholeValue(items.Members) } : value;

    private RdbValue Begin(RdbType type) => type switch
    {
        RdbType.String => new RdbValue.Text(input.String()),
        RdbType.List => ListOf(input.Each(input.String)),
        RdbType.ListZiplist => ListOf(input.Ziplist()),
        RdbType.ListOfZiplists => ListOf(input.Each(input.Ziplist).SelectMany(input.Deferring)),
        RdbType.ListOfListpacks => ListOf(input.Each(ListNode).SelectMany(input.Deferring)),
        RdbType.Set => SetOf(input.Each(input.String)),
        RdbType.SetOfIntegers => SetOf(input.Intset()),
        RdbType.SetListpack => SetOf(input.Listpack()),
        RdbType.SortedSet => SortedSetOf(input.Each(() => (input.String(), BitConverter.Int64BitsToDouble(input.Integer(8))))),
        RdbType.SortedSetWithText => SortedSetOf(input.Each(() => (input.String(), TextScore()))),
        RdbType.SortedSetZiplist => SortedSetOf(Rows(input.Ziplist(), 2).Select(static row => (row[0], ScoreOf(row[1])))),
        RdbType.SortedSetListpack => SortedSetOf(Rows(input.Listpack(), 2).Select(static row => (row[0], ScoreOf(row[1])))),
        RdbType.Stream or RdbType.StreamWithCounts or RdbType.StreamWithActiveTimes or RdbType.StreamWithProducers
            or RdbType.StreamWithReleases => new RdbValue.Items(CollectionType.Stream, new RdbStreamReader(input, type).Rows()),
        _ => FieldsOf(type) is { } fields ? new RdbValue.Items(CollectionType.Hash, fields) : new RdbValue.Foreign(SkipForeign(type)),
    };

    /// <summary>Reads the names of fields that later hashes of the file share.</summary>
    public void ReadTemplate() => Templates[input.Number()] = [.. input.Each(input.String)];

    /// <returns>The name of the module's type.</returns>
    public string SkipModule()
    {
        ulong id = input.Number();
        SkipModuleParts();
        return string.Concat(Enumerable.Range(0, 9).Select(at => ModuleLetters[(int)(id >> (58 - (6 * at))) & 63]));
    }

    public void SkipModuleParts()
    {
        while (input.Number() is > 0 and var kind)
        {
            _ = kind switch
            {
                1 or 2 => (long)input.Number(),
                3 or 4 => input.Integer(kind == 3 ? sizeof(float) : sizeof(double)),
                5 => input.String().Length,
                _ => throw input.Damaged("the data of a module is malformed"),
            };
        }
    }

    private static RdbValue.Items ListOf(IEnumerable<byte[]> elements) =>
        new(CollectionType.List, elements.Select(static element => new Member([], new Item(element))));

    private static RdbValue.Items SetOf(IEnumerable<byte[]> names) =>
        new(CollectionType.Set, names.Select(static name => new Member(name, new Item([]))));

    private static Member FieldOf(byte[] name, byte[] value, long expiresAt = 0) =>
        new(name, new Item(value) { ExpiresAt = expiresAt > 0 ? ExpiryOf(expiresAt) : null });

    private static double ScoreOf(byte[] text) => Score.TryParse(text, out double score) ? score : double.NaN;

    private RdbValue.Items SortedSetOf(IEnumerable<(byte[] Name, double Score)> members) => new(
        CollectionType.SortedSet,
        input.Deferring(members).Select(one =>
        {
            if (double.IsNaN(one.Score))
                input.Defer("a score is no number");
            return new Member(one.Name, new([]) { Score = one.Score });
        }));

    private double TextScore() => input.Byte() switch
    {
        255 => double.NegativeInfinity,
        254 => double.PositiveInfinity,
        253 => double.NaN,
        var length => ScoreOf(input.Bytes(length)),
    };

    private IEnumerable<byte[]> ListNode() =>
        input.Number() switch { 1 => [input.String()], 2 => input.Listpack(), _ => throw input.Damaged("a list has an unknown part") };

    private IEnumerable<byte[][]> Rows(IEnumerable<byte[]> packed, int columns) =>
        packed.Chunk(columns).Select(row => row.Length == columns ? row : throw input.Invalid("a member is incomplete"));

    /// <returns>Null for a type that is no hash.</returns>
    private IEnumerable<Member>? FieldsOf(RdbType type)
    {
        long earliest = type is RdbType.ExpiringHash or RdbType.ExpiringHashListpack ? input.Integer(8) : 0;
        return type switch
        {
            RdbType.Hash => input.Each(() => FieldOf(input.String(), input.String())),
            RdbType.HashZiplist => Rows(input.Ziplist(), 2).Select(static row => FieldOf(row[0], row[1])),
            RdbType.HashListpack => Rows(input.Listpack(), 2).Select(static row => FieldOf(row[0], row[1])),
            RdbType.ExpiringHashListpack => Rows(input.Listpack(), 3).Select(row => FieldOf(row[0], row[1], input.IntegerIn(row[2]))),
            RdbType.ExpiringHash => input.Each(input.Number)
                .Select(delay => FieldOf(input.String(), input.String(), delay == 0 ? 0 : earliest + (long)delay - 1)),
            RdbType.ValkeyExpiringHash when version >= RdbVersion.Valkey9 =>
                input.Each(() => FieldOf(input.String(), input.String(), input.Integer(8))),
            RdbType.TemplateHash => OwnTemplate().Select(name => FieldOf(name, input.String())),
            RdbType.SharedTemplateHash => TemplateOf(input.Number()).Select(name => FieldOf(name, input.String())),
            RdbType.TemplateListpack => PackedFieldsOf(OwnTemplate()),
            RdbType.SharedTemplateListpack => PackedFieldsOf(names: null),
            _ => null,
        };
    }

    private byte[][] OwnTemplate() => [.. input.Number() == 0 ? input.Listpack() : input.Each(input.String)];

    private byte[][] TemplateOf(ulong id) => Templates.GetValueOrDefault(id) ?? throw input.Damaged("a hash has an unknown template");

    private IEnumerable<Member> PackedFieldsOf(byte[][]? names) =>
        input.Listpack().ToArray() is [var id, .. var values] && (names ??= TemplateOf((ulong)input.IntegerIn(id))).Length == values.Length
            ? names.Zip(values, static (name, value) => FieldOf(name, value))
            : throw input.Damaged("a hash does not fit its template");

    private string SkipForeign(RdbType type)
    {
        switch (type)
        {
            case RdbType.Module:
                return $"of the module type {SkipModule()}";
            case RdbType.Array:
                (ulong count, _) = (input.Number(), input.Number() == 1 ? input.Number() : 0);
                for (; count > 0; count--)
                    _ = (input.Number(), input.Number() is 1 or 2 ? input.Integer(8) : input.String().Length);
                return "an array";
            case RdbType.Bitmap:
                _ = (input.Number(), input.String());
                return "a compressed bitmap";
            case RdbType.ExpiringSetListpack or RdbType.ExpiringSet:
                _ = input.Integer(8);
                _ = type == RdbType.ExpiringSet ? input.Each(() => (input.Number(), input.String())).LongCount() : input.String().Length;
                return "a set whose members expire";
            case RdbType.ValkeyPathHash when version >= RdbVersion.Valkey9:
                input.SkipEach(() => _ = (input.String(), input.Each(() => (input.String(), input.String())).LongCount()));
                return "a path hash";
            default:
                throw new RdbException(
                    $"it has the unknown encoding {(int)type} before byte {input.Position}, so it is damaged or of another release");
        }
    }
}
