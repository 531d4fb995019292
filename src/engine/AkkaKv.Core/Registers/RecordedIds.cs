using System.Collections.Immutable;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>How many ids of requests a register keeps, and for how long.</summary>
/// <remarks>
/// A request lists its id in the register's head, which each write stores and sends whole. The older ones move to the tree.
/// Invariants: an id moves within one content, and never inside a transaction, so each replay has the same result. See ADR 153.
/// </remarks>
internal static class RecordedIds
{
    // About 4,000 listed ids.
    private const int BytesMax = 384 << 10;

    // So many bytes of ids stay whatever the time is, because a node that has just started knows none of its leaps.
    private const int BytesMin = 4 << 10;

    /// <summary>Null when the tree lacks the id.</summary>
    public static RecordedId? Find(KeyTree tree, string id)
    {
        if (!tree.Entries.Summary.Has(EntryKinds.UpdateId) || PlaceOf(new DotView(tree.Entries), id).Own is not [{ Content: var entry }])
            return null;
        ulong hash = new ByteReader(entry.Payload).UInt64();
        return new RecordedId(id, hash, entry.WrittenAtMillis, entry.Payload[sizeof(ulong)..]);
    }

    /// <summary>Moves the older listed ids to the tree, and forgets some old ones there. The same instance when neither is due.</summary>
    /// <remarks>A read forgets ids only beside a move, because it would otherwise become a write.</remarks>
    public static RegisterContent Move(RegisterContent content, RegisterRequest call, RecentTimes recent, Dot dot)
    {
        int moved = CountToMove(content);
        if (moved == 0 && (call.Request.IsRead || !content.Tree.Entries.Summary.Has(EntryKinds.UpdateId)))
            return content;
        return Move(content, call, recent, dot, moved);
    }

    /// <summary>Forgets some old ids of the tree. The same instance when it has none.</summary>
    public static RegisterContent WithoutOldInTree(RegisterContent content, RegisterRequest call, RecentTimes recent, Dot dot) =>
        content.Tree.Entries.Summary.Has(EntryKinds.UpdateId) ? Move(content, call, recent, dot, moved: 0) : content;

    private static RegisterContent Move(RegisterContent content, RegisterRequest call, RecentTimes recent, Dot dot, int moved)
    {
        var draft = new Draft(new DotView(content.Tree.Entries), dot, call.NowMillis, addedBytesMax: long.MaxValue)
        {
            ForgetsIds = !call.IsClockAhead,
            IdLifetime = StrongRequest.IdLifetime,
            Recent = recent,
        };
        UpdateIds.Prune(draft, draft.Root[Part.UpdateIds], static _ => true);
        moved = draft.Root[Part.UpdateIds].Summary.BookkeepingBytes < StructureLimits.IdBytesMax ? moved : 0;
        foreach (RecordedId id in content.Ids[..moved])
        {
            var payload = new ByteWriter(sizeof(ulong) + id.Result.Length);
            payload.UInt64(id.StepsHash);
            payload.Bytes(id.Result.Span);
            draft.AddId(PlaceOf(draft.Root, id.Id), payload.Written, id.AtMillis);
        }

        draft.Commit();
        return draft.Root.Tree == content.Tree.Entries
            ? content
            : content with { Ids = content.Ids[moved..], Tree = new KeyTree(draft.Root.Tree) };
    }

    public static bool AreTooMany(ImmutableArray<RecordedId> ids) => ids.Sum(SizeOf) > BytesMax;

    /// <summary>The same instance when no id is old.</summary>
    public static RegisterContent WithoutOld(RegisterContent content, RegisterRequest call, RecentTimes recent)
    {
        int bytes = content.Ids.Sum(SizeOf), old = 0;
        for (; old < content.Ids.Length && !call.IsClockAhead && (bytes -= SizeOf(content.Ids[old])) >= BytesMin; old++)
        {
            // An id from the future shows a wrong clock, which may be this one. It stays until its space is needed.
            long age = call.NowMillis - content.Ids[old].AtMillis;
            if ((bytes > BytesMax / 2 ? Math.Abs(age) : age) <= StrongRequest.IdLifetime.TotalMilliseconds
                || recent.Include(content.Ids[old].AtMillis, StrongRequest.IdLifetime))
                break;
        }

        return old == 0 ? content : content with { Ids = content.Ids[old..] };
    }

    // Some dozen ids share one change of the tree.
    private static int CountToMove(RegisterContent content)
    {
        int bytes = content.Ids.Sum(SizeOf), count = 0;
        if (bytes <= 2 * BytesMin)
            return 0;
        while ((bytes -= SizeOf(content.Ids[count])) >= BytesMin)
            count++;
        return count;
    }

    private static DotView PlaceOf(DotView root, string id) => root[Part.UpdateIds][Encoding.ASCII.GetBytes(id)];

    private static int SizeOf(RecordedId id) => RegisterContent.OverheadBytes + id.Id.Length + id.Result.Length;
}
