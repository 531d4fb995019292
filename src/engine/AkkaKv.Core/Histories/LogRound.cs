using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Histories;

/// <summary>One question to the logs of all members, and the cursor that follows from their answers.</summary>
/// <param name="cursor">It has one mark for each member of the ring.</param>
/// <param name="beganAt">In Unix milliseconds.</param>
internal sealed class LogRound(HistoryCursor cursor, RingSnapshot ring, WatchSession session, long beganAt)
{
    private readonly NodeId[] _members = HistoryView.MembersOf(ring);
    private readonly LogPart?[] _parts = new LogPart?[cursor.Members.Count];
    private readonly HashSet<ulong> _awaited = [];
    private ulong _firstTicket;

    public bool IsComplete => _awaited.Count == 0;

    public string[] Missing => [.. _members.Where((_, at) => _parts[at] is null).Select(static node => node.Name)];

    /// <summary>The missing members may be a majority of some key's owners.</summary>
    public bool LacksMajority => Missing.Length >= HistoryView.MajorityOf(ring);

    /// <summary>See <see cref="HistoryCursor.Rewinds"/>. The sole copy of a key may have been in a damaged record.</summary>
    public int Rewinds =>
        _parts.Count(part => part is { IsRewound: true } || (part is { HasDamage: true } && ring.OwnersPerPartition == 1)) is var found
        && (found > 0 || Missing.Length > 0) ? cursor.Rewinds + found : 0;

    /// <summary>For each member, the keys of its part that must be read.</summary>
    public IEnumerable<StoreKey>[] Wanted => [.. Enumerable.Range(0, _parts.Length).Select(at => Unread(at).Select(static one => one.Key))];

    /// <summary>The cursor with the present heads of the logs. One that has gone back keeps its mark for a later round.</summary>
    public HistoryCursor Renewed => cursor with
    {
        Members = [.. cursor.Members.Select((mark, at) =>
            _parts[at] is { IsRewound: false } part && part.Mark.Directory == mark.Log.Directory ? mark with { Log = part.Mark } : mark)],
    };

    /// <param name="onlyHeads">The logs name no keys.</param>
    public void Ask(IActorContext context, HistoryView view, WatchedKeys keys, bool onlyHeads)
    {
        // The members share a page, and each key is in the logs of N of them. One that lags must be able to catch up.
        int share = 2 * view.Options.HistoryKeysMax * ring.OwnersPerPartition / _members.Length;
        _firstTicket = context.Random.NextUInt64() >> 1;
        foreach ((int at, NodeId node) in _members.Index().Where(one => view.Reachability!.IsReachable(one.Item)))
        {
            (ulong ticket, int keysMax) = (_firstTicket + (ulong)at, onlyHeads ? 0 : Math.Clamp(share, 1, LogPartRequest.KeysMaxMost));
            _awaited.Add(ticket);
            var request = new LogPartRequest(keys, cursor.Members[at].Log, keysMax, ring.Revision, ticket, context.Self);
            context.Send(new Address(node, ActorRole.History, 0), request);
        }
    }

    /// <returns>False for a late or repeated response.</returns>
    public bool Take(LogPartResponse done)
    {
        if (!_awaited.Remove(done.Ticket))
            return false;
        int at = (int)(done.Ticket - _firstTicket);
        _parts[at] = done.Part;
        if (HasTakenEnd(at))
            session.OnEndTaken(cursor.Members[at].Node);
        return true;
    }

    /// <summary>The owners of a key that have responded. A read of so many includes the one that has named it.</summary>
    public int ResponsiveOwnersOf(StoreKey key) =>
        ring.OwnersOf(ring.PartitionOf(key)).Count(owner => _parts[Array.BinarySearch(_members, owner)] is not null);

    /// <summary>The cursor after the keys that the session has by now. Each mark stops at the first key that it lacks.</summary>
    public HistoryCursor Advance(long historyMillis)
    {
        MemberMark[] marks = [.. cursor.Members.Select((mark, at) => _parts[at] is { } part ? Advance(mark, at, part.Mark) : mark)];
        bool isBehind = LacksMajority || marks.Where((mark, at) => _parts[at] is not null && !(mark.Log.IsAtEnd && HasTakenEnd(at))).Any();
        return cursor with
        {
            Members = marks,
            Rewinds = Rewinds,
            IsBehind = isBehind,
            HistoryMillis = isBehind ? cursor.HistoryMillis : historyMillis,
        };
    }

    private MemberMark Advance(MemberMark before, int at, LogMark log)
    {
        if (Unread(at).FirstOrDefault() is { Key: not null } first)
            log = log with { Next = first.Place, IsAtEnd = false };
        long takenAt = HasTakenEnd(at) ? beganAt : before.EndTakenAt;
        return new MemberMark(before.Node, log, log.IsAtEnd ? takenAt : before.ReadUntil, takenAt);
    }

    private IEnumerable<LoggedKey> Unread(int at) =>
        (_parts[at]?.Keys ?? []).Where(one => !ring.Buckets.IsRetired(one.Key) && !session.Covers(cursor.Members[at].Node, one.Key));

    private bool HasTakenEnd(int at) => _parts[at] is { } part && cursor.Members[at].Log is var asked
        && (asked.IsAtEnd || part.IsRewound || (asked.Directory, asked.End) != (part.Mark.Directory, part.Mark.End));
}
