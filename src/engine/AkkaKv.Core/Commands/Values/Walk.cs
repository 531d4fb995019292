using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The place of one step in a long walk. Both numbers count members from the start of the walk.</summary>
internal sealed class WalkWindow(int skipped)
{
    public int Skipped => skipped;

    /// <summary>The members before the next window; 0 when the walk ends in this one.</summary>
    public int Next { get; set; }
}

/// <summary>Adds a member to a reply.</summary>
internal delegate void MemberWriter(RespWriter output, ReadOnlySpan<byte> name, ReadOnlySpan<byte> value);

/// <summary>The members that a command lists or searches in one turn of an event loop. See ADR 113.</summary>
/// <remarks>A leader refuses to go further. The client's node then runs the command once for each <see cref="WalkWindow"/>.</remarks>
/// <param name="Start">The lowest rank, also of a reversed walk.</param>
internal readonly record struct Walk(int Start, int Count, IEnumerable<Member> Members)
{
    /// <summary>A command may read so many members at once, if they are small.</summary>
    public const int ShortMax = 8192;

    private const int ShortBytesMax = 4 << 20;

    private const int ShownBytesExpectedMax = 64 << 10;

    // A long walk keeps its event loop busy, so other clients meet many of its windows.
    private const int WindowShare = 16;

    /// <summary>The reply with a range of members in the order of their names, within <see cref="KeyState.ReplyBytesMax"/>.</summary>
    /// <param name="header">The type of the aggregate, and its items for each member.</param>
    public static Reply Show(KeyState key, Collection all, (int Start, int Count) range, (char Type, int Items) header, MemberWriter write)
    {
        (int skipped, int taken) = PartOf(key, all, range.Count);
        key.RequireReplySize((long)taken * header.Items * KeyState.BulkBytesMin);
        if (taken < range.Count && key.Window is null)
            throw RedisException.NeedsPieces;

        // A stored member has more metadata than its reply has framing, so the buffer rarely grows.
        var output = new RespWriter((int)Math.Min(all.Bytes * taken / Math.Max(1, all.Count), ShownBytesExpectedMax));
        output.Header(header.Type, taken * header.Items);
        all.Visit(range.Start + skipped, taken, (name, value) =>
        {
            write(output, name, value);
            key.RequireReplySize(output.Length);
        });
        return new Reply(output.Written);
    }

    /// <summary>A range of ranks. Those of a sorted set are by score.</summary>
    public static Walk Through(KeyState key, Collection all, int start, int count, bool isReversed = false)
    {
        (int skipped, int taken) = PartOf(key, all, count);
        start += isReversed ? count - skipped - taken : skipped;
        IEnumerable<Member> members = all.Type == CollectionType.SortedSet
            ? all.ByScore.Range(start, taken, isReversed)
            : all.Range(start, taken, isReversed);
        return new Walk(start, taken, Ending(key, members, isCut: taken < count));
    }

    /// <summary>The part of a walk through so many members that belongs to this turn.</summary>
    public static (int Skipped, int Taken) PartOf(KeyState key, Collection all, int count)
    {
        // A whole value is decoded in any case.
        if (all.IsWhole || count <= 0 || (key.Window is null && !key.Work.AsksForPieces))
            return (0, count);
        int max = (int)Math.Clamp(ShortBytesMax / Math.Max(1, all.Bytes / Math.Max(1, all.Count)), 1, ShortMax);
        if (key.Window is not { Skipped: var skipped } window)
            return (0, Math.Min(count, max));
        int taken = Math.Clamp(count - skipped, 0, Math.Max(1, max / WindowShare));
        window.Next = skipped + taken < count ? skipped + taken : 0;
        return (Math.Min(skipped, count), taken);
    }

    /// <summary>The members of a part. A search that has found enough among them never meets the refusal at their end.</summary>
    public static IEnumerable<Member> Ending(KeyState key, IEnumerable<Member> part, bool isCut) =>
        isCut && key.Window is null ? WithRefusal(part) : part;

    /// <summary>For a command that has no windows, and reads all of a collection.</summary>
    /// <exception cref="RedisException">It must run in pieces.</exception>
    public static Collection RequireShort(KeyState key, Collection all) =>
        PartOf(key, all, all.Count).Taken < all.Count ? throw RedisException.NeedsPieces : all;

    /// <summary>True when so many members do not fit one window, so that the client's node must make the reply.</summary>
    /// <exception cref="RedisException">It has no window, and must run in pieces.</exception>
    public static bool PassesWindow(KeyState key, Collection all, int count) =>
        PartOf(key, all, count).Taken < count && (key.Window is not null ? true : throw RedisException.NeedsPieces);

    private static IEnumerable<Member> WithRefusal(IEnumerable<Member> part)
    {
        foreach (Member member in part)
            yield return member;
        throw RedisException.NeedsPieces;
    }
}
