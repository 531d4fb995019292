using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Reaping.Legacy;

/// <summary>A check at the member that was asked: looks up each key among its objects and its hints.</summary>
/// <param name="passedMillis">Values that have expired by this time may become markers; 0 for none.</param>
internal sealed class ReapInquiry(ReapCheckRequest check, bool owns, TimeSpan grace, long passedMillis)
{
    private readonly ReapVerdict[] _verdicts = new ReapVerdict[check.Keys.Count];
    private int _open;
    private ulong _highestRound;

    public ReapCheckRequest Check => check;

    public bool IsComplete => _open == 0;

    public IReadOnlyList<ReapVerdict> Verdicts => _verdicts;

    /// <summary>Sends two reads for each key. Tickets of objects have an even offset from the first, tickets of hints an odd one.</summary>
    public void Start(IActorContext context, ulong firstTicket)
    {
        for (int i = 0; i < check.Keys.Count; i++)
        {
            ulong ticket = firstTicket + (2 * (ulong)i);
            _open += 2;
            context.SendToStore(new StoreReadRequest(check.Keys[i].Key, ticket, context.Self));
            context.SendToStore(new StoreReadRequest(check.Keys[i].Key, ticket + 1, context.Self, StoreSpace.Hints));
        }
    }

    /// <summary>Before a member agrees to remove a register, its floor makes all later rounds higher than the register's.</summary>
    /// <returns>True when the inquiry now waits for <see cref="OnFloorRaised"/>.</returns>
    public bool TryRaiseFloor(IActorContext context, ulong firstTicket, RingSnapshot ring)
    {
        if (_highestRound == 0 || !owns)
            return false;
        StoreKey key = RegisterState.FloorKeyOf((int)context.Self.Number, ring.Partitions);
        ReadOnlyMemory<byte> floor = SiblingSetCodec.Encode(RegisterState.FloorOf(_highestRound));
        Address replica = context.Self with { Role = ActorRole.Replica };
        context.Send(replica, new ReplicaMergeRequest(key, floor, firstTicket, context.Self, ring.Epoch));
        return true;
    }

    public void OnFloorRaised(ReplicaMergeResponse done)
    {
        if (done.Outcome != ReplicaOutcome.Done)
            Array.Fill(_verdicts, ReapVerdict.Unsure);
    }

    public void Add(IActorContext context, int question, StoreReadResponse done)
    {
        _open--;
        int key = question / 2;
        ReapVerdict found = question % 2 == 0 ? OfObject(context, check.Keys[key], done) : OfHint(done);
        if (found > _verdicts[key])
            _verdicts[key] = found;
    }

    private ReapVerdict OfObject(IActorContext context, DeadKey key, StoreReadResponse done)
    {
        if (done.Outcome != StoreOutcome.Done)
            return ReapVerdict.Differs;
        if (done.Object.IsEmpty)
            return owns ? ReapVerdict.Differs : ReapVerdict.Agreed;
        FreeExpired(context, key.Key, done.Object);
        return TwoRoundRules.VersionOf(done.Object) == key.Version
            ? PageStore.Examine(context, key.Key, done.Object, set => OfSet(context, key, set), ReapVerdict.Differs)
            : ReapVerdict.Differs;
    }

    // An expired key whose entry has moved to the disk is never due again, so its bytes would differ for good from the others' markers.
    private void FreeExpired(IActorContext context, StoreKey key, ReadOnlyMemory<byte> stored)
    {
        if (passedMillis <= 0 || key.IsStrong || context.Store.DeadOf(key) is null)
            return;
        if (PageStore.Examine(context, key, stored, set => set.WithExpiryMarkers(passedMillis) != set, unreadable: false))
            context.Send(context.Self with { Role = ActorRole.Replica }, new ReplicaExpireRequest(key, passedMillis, context.Self));
    }

    private ReapVerdict OfSet(IActorContext context, DeadKey key, SiblingSet set)
    {
        if (!DeadRule.IsDead(set, context.WallNow, grace))
            return ReapVerdict.StillAlive;
        return key.Key.IsStrong ? OfRegister(RegisterState.Of(set)) : ReapVerdict.Agreed;
    }

    // Wall clocks must not end a lease. The grace between the two agreements is monotonic time.
    private ReapVerdict OfRegister(RegisterState state)
    {
        _highestRound = Math.Max(_highestRound, state.Promised);
        return RegisterCodec.Decode(state.Value)?.Leases.All(lease => LockRules.LifetimeOf(lease) < grace) is true
            ? ReapVerdict.Agreed
            : ReapVerdict.StillAlive;
    }

    private static ReapVerdict OfHint(StoreReadResponse done) =>
        done.Outcome == StoreOutcome.Done && done.Object.IsEmpty ? ReapVerdict.Agreed : ReapVerdict.Hinted;
}
