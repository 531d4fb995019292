using System.Runtime.InteropServices;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The properties of a <see cref="StoreWriteRequest"/> by which a store manages its space.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct WriteTraits(
    bool FreesSpace, bool IsCopy = false, RecordLife Life = default, SyncNeed Sync = SyncNeed.Default, bool IsLogged = false)
{
    public static WriteTraits Of(IActorContext context, StagedWrite<SiblingSet, ReplicaChange> write)
    {
        (StoreKey key, SiblingSet before) = (write.Work.Key, write.Work.Durable ?? SiblingSet.Empty);
        bool frees = write.Changes[0].UsesReserve
            || !SpaceRules.NeedsSpace(key, before, write.Record, examinesEntries: write.Record.HasPaths && !context.Store.HasRoomFor(0));
        bool isCopy = write.Changes[0] is not ReplicaChange.Put;
        RecordLife life = (write.Changes[0] as ReplicaChange.Expire)?.Life ?? LifeOf(key, write.Record);
        LoggedChange? logged = (write.Changes[0] as ReplicaChange.Merge)?.Logged;
        life = life with { State = IndexStates.Of(key, write.Record) };
        return new WriteTraits(frees, isCopy, life, logged?.Sync ?? SyncNeed.Default, IsLogged: logged is not null);
    }

    public static RecordLife LifeOf(StoreKey key, SiblingSet set) => RegisterState.IntentOf(key, set) is { IsEmpty: false } intent
        ? new RecordLife(Intent.DueMillisOf(intent), IsDead: false)
        : LifeOf(key, set, long.MinValue);

    /// <param name="afterMillis">Expiries up to this time have been handled.</param>
    public static RecordLife LifeOf(StoreKey key, SiblingSet set, long afterMillis)
    {
        (long due, bool isDead) = (KeyExpiries.NextListed(key, set, afterMillis), set.Count > 0);
        foreach (VersionedValue value in set.IsPaged ? set.StoredPlain : set.Stored)
        {
            // The expiry of a structured value is a tombstone with a path.
            ValueContent content = value.Content;
            isDead &= content.IsTombstone;
            if (content.ExpiresAtMillis != 0 && content.ExpiresAtMillis > afterMillis && !(content.IsTombstone && value.Path.IsEmpty))
                due = Math.Min(due, content.ExpiresAtMillis);
        }

        // Pages know only their first expiry. If the value has outlived that, it is examined from time to time.
        if (set is { IsPaged: true, StoredEntries.Summary: { FirstExpiryMillis: var first, Live: var live } })
        {
            isDead &= live == 0;
            due = first == 0 ? due : Math.Min(due, first > afterMillis ? first : afterMillis + TimeSpan.MillisecondsPerMinute);
        }

        // A delete only masks the values of the other layer.
        isDead |= set.Count > 0 && set.Count < set.StoredPlain.Length + set.StoredEntries.Count && set.VisibleAt(long.MinValue) == 0;
        due = isDead || due == long.MaxValue ? 0 : due;
        return new RecordLife(due, isDead)
        {
            ExpiresWhole = due != 0 && !key.IsStrong && set is { HasPaths: true, Plain.IsEmpty: true }
                && !set.Entries.Summary.Has(EntryKinds.InnerExpiry),
        };
    }
}
