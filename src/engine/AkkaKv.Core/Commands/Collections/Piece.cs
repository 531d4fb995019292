using System.Buffers;
using System.Buffers.Binary;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

/// <summary>Some members of a collection on their way to another key. One piece keeps an event loop for about a millisecond.</summary>
/// <remarks>It travels between nodes, and is never stored.</remarks>
internal sealed record Piece(CollectionType Type, Member[] Members)
{
    public const int MembersMax = 256;

    /// <summary>A piece ends with the member that passes this size.</summary>
    public const int BytesMax = 128 << 10;

    private const byte CounterFlag = 1;
    private const byte JsonFlag = 2;
    private const byte ExpiryFlag = 4;

    /// <summary>The members of the whole collection.</summary>
    public int Total { get; init; }

    /// <summary>That of the whole collection, in Unix milliseconds; null for never.</summary>
    public long? ExpiresAt { get; init; }

    /// <summary>The first members, as many as a piece takes.</summary>
    /// <param name="share">So many pieces must fit the place of one.</param>
    public static Member[] FirstOf(IEnumerable<Member> members, int share = 1)
    {
        (List<Member> taken, long bytes) = ([], 0);
        foreach (Member member in members)
        {
            taken.Add(member);
            if ((bytes += Member.BytesOf(member.Name, member.Item)) >= BytesMax / share || taken.Count >= MembersMax / share)
                break;
        }

        return [.. taken];
    }

    /// <exception cref="RedisException">The bytes are no piece.</exception>
    public static Piece Decode(ReadOnlySpan<byte> input)
    {
        var type = (CollectionType)Take(ref input, 1)[0];
        (long total, long end, List<Member> members) = (ReadNumber(ref input), ReadNumber(ref input), []);
        while (!input.IsEmpty)
            members.Add(new Member(ReadBlock(ref input), ReadItem(ref input, type)));
        return Enum.IsDefined(type)
            ? new Piece(type, [.. members]) { Total = (int)total, ExpiresAt = end == 0 ? null : end }
            : throw RedisException.OtherRelease;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>(32 + (int)Members.Sum(static one => Member.BytesOf(one.Name, one.Item)));
        output.Write([(byte)Type]);
        Write(output, Total);
        Write(output, ExpiresAt ?? 0);
        foreach ((byte[] name, Item item) in Members)
        {
            Write(output, name);
            if (Type == CollectionType.SortedSet)
                Write(output, BitConverter.DoubleToInt64Bits(item.Score));
            else if (Type != CollectionType.Set)
                Write(output, item);
        }

        return output.WrittenMemory;
    }

    /// <summary>Adds the members to a collection that has none of them. Those of a list follow its end.</summary>
    public Change ToAddition() => Type switch
    {
        CollectionType.List => new Change.Push(IsAtFront: false, [.. Members.Select(static one => one.Item)]),
        CollectionType.Set => new Change.Members(Adds: true, Array.ConvertAll(Members, static one => one.Name)),
        _ => new Change.Fields(Type, [.. Members.Select(static one => (one.Name, (Item?)one.Item))]),
    };

    private static void Write(ArrayBufferWriter<byte> output, Item item)
    {
        int kind = item.IsCounter ? CounterFlag : item.Json is null ? 0 : JsonFlag;
        output.Write([(byte)(kind | (item.ExpiresAt is null ? 0 : ExpiryFlag))]);
        Write(output, kind == JsonFlag ? item.Json! : item.Value);
        if (item.ExpiresAt is { } end)
            Write(output, end);
    }

    private static void Write(ArrayBufferWriter<byte> output, long number)
    {
        BinaryPrimitives.WriteInt64LittleEndian(output.GetSpan(sizeof(long)), number);
        output.Advance(sizeof(long));
    }

    private static void Write(ArrayBufferWriter<byte> output, byte[] block)
    {
        BinaryPrimitives.WriteInt32LittleEndian(output.GetSpan(sizeof(int)), block.Length);
        output.Advance(sizeof(int));
        output.Write(block);
    }

    private static Item ReadItem(ref ReadOnlySpan<byte> input, CollectionType type)
    {
        if (type is CollectionType.Set or CollectionType.SortedSet)
            return new Item([]) { Score = type == CollectionType.Set ? 0 : BitConverter.Int64BitsToDouble(ReadNumber(ref input)) };
        (byte flags, byte[] bytes) = (Take(ref input, 1)[0], ReadBlock(ref input));
        Item item = (flags & JsonFlag) != 0
            ? CollectionReader.Parse(bytes, CollectionReader.ItemOf)
            : new Item(bytes) { IsCounter = (flags & CounterFlag) != 0 };
        return (flags & ExpiryFlag) != 0 ? item with { ExpiresAt = ReadNumber(ref input) } : item;
    }

    private static long ReadNumber(ref ReadOnlySpan<byte> input) => BinaryPrimitives.ReadInt64LittleEndian(Take(ref input, sizeof(long)));

    private static byte[] ReadBlock(ref ReadOnlySpan<byte> input) =>
        Take(ref input, BinaryPrimitives.ReadInt32LittleEndian(Take(ref input, sizeof(int)))).ToArray();

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> input, int bytes)
    {
        ReadOnlySpan<byte> taken = (uint)bytes <= (uint)input.Length ? input[..bytes] : throw RedisException.OtherRelease;
        input = input[bytes..];
        return taken;
    }
}
