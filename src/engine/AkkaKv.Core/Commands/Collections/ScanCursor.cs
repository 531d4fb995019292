using System.Numerics;

namespace AkkaKv.Commands.Collections;

/// <summary>The pages of a scan. A cursor names a place among the members in 63 bits, so no node keeps any state for it.</summary>
/// <remarks>
/// A rank would skip members when earlier ones are removed, and a name does not fit. So a page ends at a boundary that consists of a prefix
/// of at least <see cref="Witnesses"/> adjacent keys, and one more byte. The cursor has that byte, a hash of the boundary, and its rough
/// rank. Any of these keys restores the boundary. If none is left near the rank, the scan begins again: it may repeat members, but returns
/// each that was there throughout.
/// </remarks>
internal static class ScanCursor
{
    private const int Witnesses = 32;
    private const int PageBytesMax = 64 << 10;
    private const int ShiftMax = 1 << 14;

    // Clients in JavaScript may round the lowest 11 bits. They hold the rank, which is kept clear of a carry.
    private const int RankBits = 20;
    private const int RankUnit = 4;
    private const int RankMargin = 1 << 11;
    private const int HashShift = RankBits + 8;

    /// <param name="members">In the <see cref="MemberOrder.Stored"/> order.</param>
    /// <param name="cursor">0 for the first page.</param>
    /// <returns>The next cursor is 0 after the last page.</returns>
    public static (List<Member> Page, ulong Next) Read(Sequence members, ulong cursor, int count)
    {
        int start = cursor == 0 ? 0 : RankOf(members, cursor);
        (List<Member> page, long bytes, int extra) = ([], 0, 0);
        foreach (Member member in members.Range(start, int.MaxValue))
        {
            bool isFull = page.Count >= count - 1 || bytes >= PageBytesMax;
            page.Add(member);
            bytes += Member.BytesOf(member.Name, member.Item);

            // Large values leave room for only a few witnesses.
            if (isFull && ++extra >= (bytes < 8 * PageBytesMax ? Witnesses : 2))
                break;
        }

        if (extra < 2 || (start + page.Count == members.Count && bytes < 8 * PageBytesMax))
            return (page, 0);
        (byte[] first, byte[] last) = (KeyOf(page[^extra]), KeyOf(page[^1]));
        int shared = first.AsSpan().CommonPrefixLength(last);
        while (KeyOf(page[^1]).AsSpan().StartsWith(last.AsSpan(0, shared + 1)))
            page.RemoveAt(page.Count - 1);
        ulong hash = last.Take(shared).Aggregate(0UL, Mix);
        int rank = Math.Min(((start + page.Count) / RankUnit) + RankMargin, (1 << RankBits) - RankMargin);
        return (page, (Finish(hash, last[shared]) << HashShift) | ((ulong)last[shared] << RankBits) | (uint)rank);
    }

    // Every neighbour is tried. Further away, a probe for each half of the witnesses is enough.
    private static int RankOf(Sequence members, ulong cursor)
    {
        int near = Math.Clamp(((int)(cursor % (1 << RankBits)) - RankMargin) * RankUnit, 0, Math.Max(0, members.Count - 1));
        for (int shift = 0; shift <= Math.Min(ShiftMax, members.Count); shift += shift < 2 * Witnesses ? 1 : Witnesses / 2)
        {
            if ((BoundaryAt(members, near + shift, cursor) ?? BoundaryAt(members, near - shift - 1, cursor)) is { } boundary)
                return members.RankOf(boundary);
        }

        return 0;
    }

    private static byte[]? BoundaryAt(Sequence members, int rank, ulong cursor)
    {
        if (rank < 0 || rank >= members.Count)
            return null;
        (byte[] key, byte next, ulong hash) = (KeyOf(members.Range(rank, 1).First()), (byte)(cursor >> RankBits), 0);
        for (int length = 0; length < key.Length; hash = Mix(hash, key[length++]))
        {
            if (Finish(hash, next) == cursor >> HashShift)
                return [.. key.AsSpan(0, length), next];
        }

        return null;
    }

    private static byte[] KeyOf(Member member) => SortKey.Of(MemberOrder.Stored, member);

    private static ulong Mix(ulong hash, byte next) => (BitOperations.RotateLeft(hash, 29) + next + 1) * 0x9E37_79B9_7F4A_7C15;

    private static ulong Finish(ulong hash, byte next) => Mix(Mix(hash, next), 0) >> (HashShift + 1);
}
