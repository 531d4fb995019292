using System.Buffers.Binary;

namespace AkkaKv.Commands.Collections;

internal enum MemberOrder
{
    /// <summary>By the <see cref="BinaryText"/> of the names. A list has only this order, by position.</summary>
    Name,

    /// <summary>By score, then by the bytes of the names.</summary>
    Score,

    /// <summary>As the store keeps them, which is the quickest to search: names of one length are adjacent.</summary>
    Stored,
}

/// <summary>Bytes whose order is a <see cref="MemberOrder"/>.</summary>
internal static class SortKey
{
    public const int ScoreBytes = sizeof(double);

    private const ulong SignBit = 1UL << 63;

    public static byte[] Of(MemberOrder order, Member member) => order switch
    {
        MemberOrder.Name => BinaryText.EncodeToUtf8(member.Name),
        MemberOrder.Score => Of(member.Item.Score, member.Name),
        _ => WithLength(BinaryText.EncodeToUtf8(member.Name)),
    };

    public static byte[] Of(double score, ReadOnlySpan<byte> name) => Join(BitsOf(score), name);

    /// <summary>The first key after all members with this score.</summary>
    public static byte[] Above(double score) => Join(BitsOf(score) + 1, []);

    /// <summary>Both zeros have one key, which reads as the positive one.</summary>
    public static double ScoreOf(ReadOnlySpan<byte> key) =>
        BitConverter.UInt64BitsToDouble(BinaryPrimitives.ReadUInt64BigEndian(key) is var bits && bits >= SignBit ? bits ^ SignBit : ~bits);

    private static ulong BitsOf(double score) => BitConverter.DoubleToUInt64Bits(score) is var bits && score < 0 ? ~bits : bits | SignBit;

    private static byte[] Join(ulong bits, ReadOnlySpan<byte> name)
    {
        var key = new byte[ScoreBytes + name.Length];
        BinaryPrimitives.WriteUInt64BigEndian(key, bits);
        name.CopyTo(key.AsSpan(ScoreBytes));
        return key;
    }

    // LEB128. The store refuses a name that needs a fifth byte.
    private static byte[] WithLength(byte[] name) => name.Length switch
    {
        < 1 << 7 and var length => [(byte)length, .. name],
        < 1 << 14 and var length => [(byte)(length | 0x80), (byte)(length >> 7), .. name],
        < 1 << 21 and var length => [(byte)(length | 0x80), (byte)((length >> 7) | 0x80), (byte)(length >> 14), .. name],
        var length => [(byte)(length | 0x80), (byte)((length >> 7) | 0x80), (byte)((length >> 14) | 0x80), (byte)(length >> 21), .. name],
    };
}
