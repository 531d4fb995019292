using AkkaKv.Api.Reasons;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Directories;

/// <summary>Keeps the claim of one of this node's counters far ahead of its use. See ADR 127.</summary>
/// <remarks>
/// Invariant: the counter issues only below a ceiling that a majority has stored. So a later directory of this node finds that ceiling,
/// and of two counters whose claims overlap at least one finds the other before it uses its own.
/// </remarks>
/// <param name="counter">Null when this node has no counter of the kind, and only gives up an earlier claim.</param>
/// <param name="ahead">As <see cref="IdOptions.CeilingAhead"/>.</param>
internal sealed class CounterCeiling(CounterKind kind, CounterOptions? counter, long ahead)
{
    private readonly long _step = counter?.Step ?? 0;
    private readonly long _index = counter?.Index ?? 0;
    private long _next = counter?.From ?? 0;
    private long _confirmed;
    private bool _isInformed;
    private CeilingChanged? _published;

    public CounterKind Kind => kind;

    /// <summary>The counter has issued or skipped all numbers below this one.</summary>
    public void Reach(long next) => _next = Math.Max(_next, next);

    /// <summary>The claim to publish in place of the present one; null for none.</summary>
    /// <param name="used">The counter's own fact.</param>
    public CounterClaim? NextClaim(DirectoryView view, DirectoryRecord record, CounterMark? used)
    {
        CounterClaim? own = record.Table.ClaimOf(view.Self, kind);
        _isInformed |= HasHeardEnough(view, record, used);
        if (!_isInformed || (counter is null && own is null && used is null))
            return null;
        CounterClaim continued = Continue(view, record, own, used);
        Reach(continued.Inherited);
        Reach(ClaimsIn(record).Append(continued).Max(static claim => claim.Retired));
        if (counter is null || RivalIn(view, record) is not null)
        {
            // Two nodes that have both changed their settings must not wait for each other's old claims.
            bool mustGiveUp = own is null ? continued.Retired > 0 : own.Step != 0 && !IsLike(own.Step, own.Index);
            return mustGiveUp ? continued with { Step = 0, Index = 0 } : null;
        }

        bool isAhead = own is not null && own == continued with { Ceiling = own.Ceiling } && own.Ceiling >= After(_next, ahead / 2);
        return isAhead ? null : continued with { Ceiling = Math.Max(continued.Ceiling, After(_next, ahead)) };
    }

    /// <summary>Tells the counter which numbers it may issue, if that has changed.</summary>
    public void Publish(IActorContext context, DirectoryView view, DirectoryRecord record, DirectoryStore store)
    {
        if (counter is null)
            return;
        if (_isInformed && record.Table.ClaimOf(view.Self, kind) is { } own && own.Directory == record.Own.Directory
            && IsLike(own.Step, own.Index) && store.Durable?.Table.ClaimOf(view.Self, kind) == own
            && IsMajority(view, peer => peer.Table.ClaimOf(view.Self, kind) == own))
            _confirmed = own.Ceiling;
        string? conflict = record.Stage >= DirectoryStage.Outdated ? CounterReasons.Outdated(view.Self.Name)
            : _isInformed && RivalIn(view, record) is { } rival ? OverlapWith(rival)
            : null;
        IdRefusal? moved = _isInformed && conflict is null ? UnknownCounters(view, record, store.CounterOf(kind)) : null;
        bool isReachable = _isInformed
            ? IsMajority(view, static peer => peer.IsConnected)
            : HasHeardEnough(view, record, store.CounterOf(kind)) || view.Others.All(static peer => peer.IsConnected);
        IEnumerable<string> missing = view.Others.Where(static peer => !peer.IsConnected).Select(static peer => peer.Node.Name);
        string? reason = conflict ?? (isReachable ? null : CounterReasons.Unconfirmed(view.Self.Name, missing));
        IdRefusal? obstacle = moved ?? (reason is null ? null : new(IdRefusalKind.Grant, reason, IsRetryable: true));
        var changed = new CeilingChanged(_next, conflict is null && moved is null ? _confirmed : 0, obstacle);
        if (changed != _published)
            context.Send(IdAddresses.CounterOf(view.Self, kind), _published = changed);
    }

    // After a change of the step or index, the claims tell where to continue, but only if each of the earlier counters has one.
    // A missing one may have left before it made a claim, or be outside the cluster.
    private IdRefusal? UnknownCounters(DirectoryView view, DirectoryRecord record, CounterMark? used)
    {
        if (used is null || counter!.RefusalAfter(used) is not { } moved)
            return null;
        int known = ClaimsIn(record).Count(claim => view.IsMember(claim.Node) ? claim.Retired > 0 : claim.Step == used.Step);
        return known >= used.Step ? null : moved;
    }

    private static string OverlapWith(CounterClaim rival) => rival.Kind == CounterKind.Tickets
        ? CounterReasons.TicketsOverlap(rival.Node.Name, rival.Ceiling)
        : CounterReasons.IncrementsOverlap(rival.Node.Name, (rival.Index, rival.Step), rival.Ceiling);

    private static bool IsMajority(DirectoryView view, Func<DirectoryPeer, bool> counts) =>
        view.Others.Count(counts) >= (view.Others.Count + 1) / 2;

    // A majority may have included this node's lost directory, so a new one needs more than half of the others.
    private bool HasHeardEnough(DirectoryView view, DirectoryRecord record, CounterMark? used)
    {
        if (record.Table.ClaimOf(view.Self, kind) is { } own ? own.Directory == record.Own.Directory : used is not null)
            return IsMajority(view, static peer => peer.HasAnswered);
        bool knowsMembers = view.Configuration.ClusterId != 0 || !view.Others.Any(peer => peer.Report?.Epoch > view.Configuration.Epoch);
        int remembering = view.Others.Count(static peer => peer.HasAnswered && !peer.Has(DirectoryTraits.Recovering));
        return knowsMembers && (view.HaveAllAnswered || remembering > view.Others.Count / 2);
    }

    // The smallest claim with the present settings that can follow the known one.
    private CounterClaim Continue(DirectoryView view, DirectoryRecord record, CounterClaim? own, CounterMark? used)
    {
        long inherited = own is null ? 0 : own.Directory == record.Own.Directory ? own.Inherited : own.Ceiling;
        long retired = own is null ? 0 : own.Step == 0 || IsLike(own.Step, own.Index) ? own.Retired
            : Math.Max(own.Retired, Math.Max(inherited, 1));
        IEnumerable<CounterClaim> ofFormerMembers = Overlapping(view, record).Where(claim => !view.IsMember(claim.Node));
        return new CounterClaim(view.Self, kind, record.Own.Directory, _step, _index, After(own?.Ceiling ?? 0, 1))
        {
            Inherited = ofFormerMembers.Select(static claim => claim.Ceiling).Append(inherited).Max(),
            Retired = Math.Max(retired, used is null || IsLike(used.Step, used.Index) ? 0 : used.Bound),
        };
    }

    private CounterClaim? RivalIn(DirectoryView view, DirectoryRecord record) =>
        Overlapping(view, record).Where(claim => claim.Ceiling > _next).MaxBy(static claim => claim.Ceiling);

    private IEnumerable<CounterClaim> Overlapping(DirectoryView view, DirectoryRecord record) =>
        ClaimsIn(record).Where(claim => claim.Node != view.Self && claim.Overlaps(_step, _index));

    private IEnumerable<CounterClaim> ClaimsIn(DirectoryRecord record) => record.Table.Claims.Where(claim => claim.Kind == kind);

    private bool IsLike(long step, long index) => step == _step && index == _index;

    private long After(long number, long count) => (long)Int128.Min(number + ((Int128)count * Math.Max(_step, 1)), long.MaxValue);
}
