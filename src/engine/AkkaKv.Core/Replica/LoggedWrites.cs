using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Counts the changes of committed entries that the replicas have finished.</summary>
internal interface ILoggedChanges
{
    /// <summary>The node that most likely has the pages of a paged object.</summary>
    NodeId Source { get; }

    /// <summary>The member is catching up, so a read may have missed these changes after their events.</summary>
    bool IsLate { get; }

    /// <param name="context">Of any actor of the event loop.</param>
    void OnEnded(IActorContext context, LoggedChange change, ReplicaOutcome outcome);
}

/// <summary>The change of one key in a committed entry, for its replica. It never leaves its event loop.</summary>
/// <param name="Includes">The version of an object without pages that this one includes.</param>
internal sealed record LoggedChange(StoreKey Key, ReadOnlyMemory<byte> Object, ulong Includes, ILoggedChanges Round) : Message
{
    /// <summary>A history names only synced records, so the changes of its bucket do not leave their sync for later.</summary>
    public SyncNeed Sync { get; init; }

    /// <summary>It edits a string that the replica has replaced, and waits for a fetch of the result from another owner.</summary>
    public bool LacksBase { get; internal set; }

    public void End(IActorContext context, ReplicaOutcome outcome) => Round.OnEnded(context, this, outcome);
}

/// <summary>A replica has stored a register that has locks, or has had some. The host of the logs times their leases.</summary>
internal sealed record LeasesStored(StoreKey Key, ValueContent Register) : Message;

/// <summary>A replica as the state of its logs: it merges their entries, and lets reads and reaping wait for them.</summary>
/// <remarks>These writes need no sync, because the log repeats them after a crash. They may use the store's reserve.</remarks>
internal sealed class LoggedWrites(StagedRecords<SiblingSet, ReplicaChange> records, UnreadWrites unread, ReplicaPages pages)
{
    // Null on a node without logs.
    private LogTails? _tails;
    private int _partition;

    public void Start(IActorContext context) =>
        (_tails, _partition, records.Unread) = (context.Shared.Find<LogTails>(), (int)context.Self.Number, UnreadChanges.Of(context));

    public void Merge(IActorContext context, LoggedChange logged)
    {
        StoreKey key = logged.Key;

        // The replica times the leases of a register, so it needs its content.
        if (!key.IsStrong && TryStageUnread(context, logged))
            return;
        var request =
            new ReplicaMergeRequest(key, logged.Object, Ticket: 0, context.Self) { Source = logged.Round.Source, UsesReserve = true };
        var change = new ReplicaChange.Merge(request) { Logged = logged };
        if (unread.IsAtRest(key) && pages.TryEdit(context, key, change))
            return;
        ReadOnlyMemory<byte> stored = unread.IsAtRest(key) && context.Store.TryRead(key, out ReadOnlyMemory<byte> found) ? found : default;
        records.Change(context, key, change, stored);
    }

    /// <summary>The store has answered one of the <see cref="UnreadChanges"/>.</summary>
    public void OnWritten(IActorContext context, StoreWriteResponse done)
    {
        (LoggedChange change, ulong version) = records.Unread!.Remove(context, done.Ticket);
        unread.OnWritten(context, change, version, done.Outcome);
        if (done.Outcome == StoreOutcome.Done)
            pages.CatchUps.OnChanged(context, change.Key);
        change.End(context, ReplicaOutcomes.Of(done.Outcome));
    }

    /// <inheritdoc cref="LogTails.MayReap"/>
    public bool MayReap(StoreKey key, SiblingSet dead) =>
        _tails?.MayReap(_partition, key.IsStrong ? RegisterState.Of(dead).LogBallot : dead.Ballot) ?? true;

    /// <param name="key">Null for any key.</param>
    /// <returns>True when the request returns in a <see cref="TailPassed"/>.</returns>
    public bool Postpones(IActorContext context, Message request, StoreKey? key)
    {
        if (_tails?.MayChange(key) is not true)
            return false;
        context.Send(HostOf(context), new TailWaitRequest(request, key, context.Self));
        return true;
    }

    /// <summary>Follows each durable write of a register.</summary>
    /// <param name="before">Null when the replica has not read it.</param>
    public void OnRegisterStored(IActorContext context, StoreKey key, SiblingSet? before, SiblingSet stored)
    {
        if (_tails is not null && RegisterState.Of(stored).Value is var value
            && (RegisterCodec.HasLocks(value) || (before is not null && RegisterCodec.HasLocks(RegisterState.Of(before).Value))))
            context.Send(HostOf(context), new LeasesStored(key, value));
    }

    private static Address HostOf(IActorContext context) => new(context.Self.Node, ActorRole.Groups, 0);

    // The usual change: the index shows the version from which the leader has made it.
    private bool TryStageUnread(IActorContext context, LoggedChange logged)
    {
        (StoreKey key, PageStore store) = (logged.Key, pages.Store);
        if (!unread.Holds(context, key, logged.Includes) || store.Values.Find(key) is not null
            || LifeOf(key, logged.Object, store.Options.Shape.InlineBytesMax) is not { } life)
            return false;
        ulong ticket = records.Unread!.Add(logged, life.State.Version);
        context.SendToStore(new StoreWriteRequest(key, logged.Object, ticket, context.Self)
        {
            FreesSpace = true,
            IsLogged = true,
            Life = life,
            Sync = logged.Sync,
        });
        return true;
    }

    // Null for an object that is malformed or needs pages. The usual one is not decoded.
    private static RecordLife? LifeOf(StoreKey key, ReadOnlyMemory<byte> bytes, long inlineBytesMax)
    {
        if (SiblingSetCodec.TryReadLone(bytes, out _, out long end, out ulong ballot) && ballot > 0 && !key.IsDecision)
        {
            var state = new IndexState(Presence.Plain, VersionHash.Of(new Dot(OrderBallot.Writer, ballot)), end);
            return new RecordLife(end, IsDead: false) { State = state, IsReplaceable = true };
        }

        if (!SiblingSetCodec.TryDecode(bytes, out SiblingSet set) || set.StoredEntries.Bytes > inlineBytesMax
            || ReplicaDrafts.NamedBy(key, set) != 0)
            return null;
        return WriteTraits.LifeOf(key, set) with { State = IndexStates.Of(key, set), IsReplaceable = Layers.IsReplaceable(set) };
    }
}
