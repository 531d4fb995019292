using AkkaKv.Api;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Frees the expired values of a key; sent only within a node. Answered by <see cref="ReplicaExpireResponse"/>.</summary>
/// <param name="PassedMillis">A time that the clocks of a majority have passed.</param>
public sealed record ReplicaExpireRequest(StoreKey Key, long PassedMillis, Address ReplyTo) : Message
{
    /// <summary>The response lists the expiries up to this time; 0 for none.</summary>
    public long HorizonMillis { get; init; }

    /// <summary>While the node hears no majority, the time that their clocks should have passed; else 0.</summary>
    public long PresumedMillis { get; init; }

    /// <summary>It frees nothing, and leaves the index alone.</summary>
    public bool OnlyLists { get; init; }

    /// <summary>The index counts the key as dead, although the log may not name its expiry.</summary>
    internal bool IsLate { get; init; }
}

/// <param name="IsFreed">Markers have replaced plain values.</param>
/// <param name="QuorumDueMillis">When a structured value or a register has expired, which only a quorum can remove; else 0.</param>
public sealed record ReplicaExpireResponse(StoreKey Key, bool IsFreed, long QuorumDueMillis) : Message
{
    public IReadOnlyList<KeyExpired> Expiries { get; init; } = [];

    /// <summary>As in the request.</summary>
    public bool OnlyLists { get; init; }
}

/// <summary>Frees the expired values of a replica. See ADR 87.</summary>
internal sealed class ReplicaSpace(StagedRecords<SiblingSet, ReplicaChange> records, RingFence fence)
{
    private const long RetryMillis = 10_000;

    public UnwatchedChanges Unwatched { get; } = new();

    public void Expire(IActorContext context, ReplicaExpireRequest request) =>
        records.Change(context, request.Key, new ReplicaChange.Expire(request));

    public void WantUnwatched(IActorContext context)
    {
        foreach (StoreKey key in Unwatched.Renew(context))
            Expire(context, new ReplicaExpireRequest(key, 0, context.Self with { Role = ActorRole.Expiry }) { OnlyLists = true });
    }

    public void Apply(IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaChange.Expire change)
    {
        (SiblingSet held, long now, long horizon) = (work.Staged!, change.Request.PassedMillis, change.Request.HorizonMillis);
        RecordLife life = WriteTraits.LifeOf(work.Key, held);
        change.Expiries = horizon == 0 || life.DueMillis == 0 ? [] : KeyExpiries.Until(work.Key, held, horizon);
        if (change.Request.OnlyLists)
        {
            // Only a request of WantUnwatched has no horizon.
            if (horizon == 0)
                Unwatched.OnExamined(context, work.Key, held, nextMillis: long.MaxValue);
            Finish(context, change, isFreed: false);
            return;
        }

        bool isChanging = work.WritesUnderWay > 0 || MayBeEdited(context, work.Key, held);
        SiblingSet marked = work.Key.IsStrong || isChanging ? held : held.WithExpiryMarkers(now);
        bool hasEnded = life.DueMillis != 0 && (!StructuredValue.HasAnyValue(held, now) || HasHiddenRemains(work.Key, held, now));
        bool hasHistory = fence.Buckets.RetentionOf(work.Key) is not null;
        bool isLogged = hasHistory && marked == held && life.DueMillis > 0 && life.DueMillis <= now
            && NeedsRecord(context, work, change.Request, hasEnded);
        var retry = new RecordLife(now + RetryMillis, IsDead: false);
        if (marked != held || isChanging)
            life = retry; // The store may refuse the write.
        else if (!RegisterState.IntentOf(work.Key, held).IsEmpty)
            life = life.DueMillis > now ? life : Sweep(context, work.Key, retry);
        else if (!hasEnded)
            life = WriteTraits.LifeOf(work.Key, held, now);
        else if (work.Key.IsStrong && RegisterState.Of(held).Decode()?.Names.Any() is not true)
            life = new RecordLife(0, IsDead: true); // Wall clocks must not end a lease.
        else
            (change.QuorumDueMillis, life) = (life.DueMillis, retry with { IsDead = IndexStates.HasExpired(work.Key, held, now) });

        // Without a majority no value is freed, but the store may move an expired key to the disk.
        if (!hasHistory && change.Request.PresumedMillis is > 0 and var presumed && life.DueMillis > 0 && life.DueMillis <= presumed)
            life = new RecordLife(presumed + RetryMillis, work.WritesUnderWay == 0 && IndexStates.HasExpired(work.Key, held, presumed));

        // The key was taken ahead of its time. It is due again when that time has passed, or for its next expiry.
        if (life.DueMillis != 0 && life.DueMillis <= horizon)
        {
            long passed = horizon + Math.Clamp(life.DueMillis - now, 1, RetryMillis);
            long next = WriteTraits.LifeOf(work.Key, held, horizon).DueMillis;
            life = life with { DueMillis = next == 0 ? passed : Math.Min(next, passed) };
        }

        life = life with { State = work.Durable is { } durable ? IndexStates.Of(work.Key, durable) : IndexState.Damaged };
        change.Life = isLogged ? life : null;
        context.SendToStore(new StoreRecordExamined(work.Key, isLogged ? retry with { State = life.State } : life));
        Unwatched.OnExamined(context, work.Key, held, life.DueMillis);
        if (marked == held && !isLogged)
            Finish(context, change, isFreed: false);
        else
            records.Write(context, work, marked, SiblingSetCodec.Encode(marked), change);
    }

    public static void Finish(IActorContext context, ReplicaChange.Expire change, bool isFreed) => context.Send(
        change.Request.ReplyTo,
        new ReplicaExpireResponse(change.Request.Key, isFreed && change.Life is null, change.QuorumDueMillis)
        {
            Expiries = change.Expiries,
            OnlyLists = change.Request.OnlyLists,
        });

    // An entry of a log that prolongs a long string does not have its bytes.
    private static bool MayBeEdited(IActorContext context, StoreKey key, SiblingSet held) =>
        !key.IsStrong && context.Shared.Find<LogTails>()?.MayChange(key) is true
        && !KeptPayload.OnlyOf(held, PageStore.Of(context).Options.Shape.InlineBytesMax).IsEmpty;

    // The expiry of a field, of a collection or of one key of a tag leaves no marker. Watches learn of it because the same object is
    // written again. A register that has ended needs no such record, because its removal is a write.
    private static bool NeedsRecord(
        IActorContext context, StagedWork<SiblingSet, ReplicaChange> work, ReplicaExpireRequest request, bool hasEnded) =>
        work.WritesUnderWay == 0 && RegisterState.IntentOf(work.Key, work.Staged!).IsEmpty
        && (work.Key.IsStrong ? !hasEnded : request.IsLate || context.Store.DeadOf(work.Key) is null);

    // A hash without fields is no key of Redis, so no client would write it again. A register frees any expired field when it is read.
    private static bool HasHiddenRemains(StoreKey key, SiblingSet held, long nowMillis) => RedisDatabases.Contains(key.Bucket)
        && (key.IsStrong ? held.Entries.Summary.HasExpiryBy(nowMillis) : StructuredValue.IsEmptiedAt(held, nowMillis));

    private static RecordLife Sweep(IActorContext context, StoreKey key, RecordLife retry)
    {
        context.Send(new Address(context.Self.Node, ActorRole.Origin, 0), new IntentDue(key));
        return retry;
    }
}
