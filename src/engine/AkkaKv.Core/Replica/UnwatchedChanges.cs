using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>This node has sent a delete of the key to make space.</summary>
internal sealed record KeyEvicted(StoreKey Key) : Message;

/// <summary>Reports expiries of fields, evictions and late copies of a partition, while Redis clients have caches. See ADR 117.</summary>
/// <remarks>A report too many costs a client one read, so a later write does not withdraw a scheduled one.</remarks>
internal sealed class UnwatchedChanges
{
    // Expiries are reported at the second tick after them, so that the clock of a reader has passed them too.
    private const long TickMillis = 50;

    // The index examines a key less than the first of these before its expiry, and at most the second after its previous examination.
    private const long AheadMillisMin = 2000;
    private const long AheadMillisMax = 70_000;

    // A value with more expiries than one turn should read is reported once a second.
    private const int ExpiriesMax = 10_000;

    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(5);

    private readonly HashSet<ReportDue> _scheduled = [];

    // The index does not know the later expiries of these keys, and they were examined while no reports were wanted.
    private readonly Queue<(StoreKey Key, long ExaminedAtMillis)> _unscheduled = new();
    private TimeSpan? _wantedUntil;

    /// <returns>The keys that must be examined again.</returns>
    public StoreKey[] Renew(IActorContext context)
    {
        _wantedUntil = context.Now + Lease;
        StoreKey[] keys = [.. _unscheduled.Select(static one => one.Key)];
        _unscheduled.Clear();
        return keys;
    }

    /// <summary>Schedules the reports for all expiries within a value, up to its next examination.</summary>
    public void OnExamined(IActorContext context, StoreKey key, SiblingSet set, long nextMillis)
    {
        long now = context.ClusterNow.ToUnixTimeMilliseconds();
        if (!set.Entries.Summary.Has(EntryKinds.InnerExpiry) || !set.Entries.Summary.HasExpiryBy(now + AheadMillisMin)
            || !RedisDatabases.Contains(key.Bucket))
            return;
        if (context.Now < _wantedUntil)
        {
            Schedule(context, key, set, now, Math.Clamp(nextMillis, now + AheadMillisMin, now + AheadMillisMax));
        }
        else if (set.IsPaged || key.IsStrong)
        {
            while (_unscheduled.TryPeek(out var oldest) && oldest.ExaminedAtMillis < now - AheadMillisMax)
                _unscheduled.Dequeue();
            _unscheduled.Enqueue((key, now));
        }
    }

    public void OnDue(IActorContext context, ReportDue due)
    {
        _scheduled.Remove(due);
        Report(context, due.Key);
    }

    /// <summary>Any request to a register removes its expired keys and fields, possibly before the index has had them examined.</summary>
    public void OnReplaced(IActorContext context, StoreKey key, SiblingSet? before)
    {
        if (!key.IsStrong || before is null || !IsWanted(context, key))
            return;
        long now = context.ClusterNow.ToUnixTimeMilliseconds() + TickMillis;
        try
        {
            if (RegisterState.Of(before).Decode() is not { } content)
                return;
            var listed = content.Keys.Where(one => one.Value.ExpiresAtMillis is > 0 and var end && end <= now && !one.Name.IsEmpty);
            foreach (var name in listed.Select(static one => one.Name).Concat(content.Tree.NamesDueAt(now).Take(KeyWrites.ExpiredKeysMax)))
                Report(context, new EntryKey(key.Bucket, name.ToArray()));
        }
        catch (PageUnavailableException)
        {
            Report(context, key: null);
        }
    }

    /// <summary>A hint or a repair may show a write long after its event. A transfer shows nothing new.</summary>
    public void OnMerged(IActorContext context, ReplicaMergeRequest merge, ReplicaOutcome outcome)
    {
        if (outcome == ReplicaOutcome.Done && merge.ReplyTo.Role != ActorRole.Transfer)
            OnChanged(context, merge.Key);
    }

    /// <summary>So may a log that catches up. A read after the report waits until the entry is applied.</summary>
    public void OnLogged(IActorContext context, LoggedChange change)
    {
        if (change.Round.IsLate)
            OnChanged(context, change.Key);
    }

    public void OnChanged(IActorContext context, StoreKey key)
    {
        if (!key.IsStrong && IsWanted(context, key))
            Report(context, new EntryKey(key.Bucket, key.Name));
    }

    private bool IsWanted(IActorContext context, StoreKey key) => context.Now < _wantedUntil && RedisDatabases.Contains(key.Bucket);

    private void Schedule(IActorContext context, StoreKey key, SiblingSet set, long now, long until)
    {
        EntryKey? whole = key.IsStrong ? null : new EntryKey(key.Bucket, key.Name);
        IEnumerable<ReportDue> all = whole is null ? OfRegister(key, set, until) : Of(whole, new DotView(set.Entries), until);
        List<ReportDue> expiries = [.. all.Take(ExpiriesMax)];
        bool isCut = expiries.Count == ExpiriesMax;
        for (long second = now / 1000; isCut && 1000 * second < until + 1000; second++)
            expiries.Add(new ReportDue(whole, 1000 * second));
        foreach (ReportDue expiry in expiries)
        {
            ReportDue due = expiry with { AtMillis = TickMillis * Math.Max((expiry.AtMillis / TickMillis) + 2, (now / TickMillis) + 1) };
            if (_scheduled.Add(due))
                context.StartTimer(TimeSpan.FromMilliseconds(due.AtMillis - now), due);
        }
    }

    private static IEnumerable<ReportDue> OfRegister(StoreKey key, SiblingSet set, long until) =>
        RegisterState.Of(set).Decode()?.Tree is not { } tree ? []
        : tree.NamesDueAt(until).SelectMany(name => Of(new EntryKey(key.Bucket, name.ToArray()), tree.SlotOf(name), until));

    private static IEnumerable<ReportDue> Of(EntryKey key, DotView slot, long until)
    {
        SummaryPredicate isDue = (in summary) => summary.HasExpiryBy(until);
        for (int at = slot.Find(0, isDue); at < slot.Count; at = slot.Find(at + 1, isDue))
            yield return new ReportDue(key, slot.At(at).Content.ExpiresAtMillis);
    }

    private static void Report(IActorContext context, EntryKey? key) =>
        context.Send(new Address(context.Self.Node, ActorRole.EventLog, 0), new UnwatchedChange(key));

    internal sealed record ReportDue(EntryKey? Key, long AtMillis) : Message;
}
