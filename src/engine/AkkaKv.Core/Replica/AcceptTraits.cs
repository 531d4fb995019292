using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Describes the object of an accept to the store. The usual one is not decoded for that.</summary>
internal static class AcceptTraits
{
    /// <param name="set">The decoded object, if the caller has it.</param>
    /// <returns>False for an object that is malformed, needs pages, or has no ballot of the accept's term.</returns>
    public static bool TryDescribe(in Accept accept, SiblingSet? set, long inlineBytesMax, out RecordLife life, out bool freesSpace)
    {
        (StoreKey key, life, freesSpace) = (accept.Key, default, false);
        if (SiblingSetCodec.TryReadLone(accept.Object, out _, out long end, out ulong ballot) && ballot > 0 && !key.IsDecision)
        {
            var state = new IndexState(Presence.Plain, VersionHash.Of(new Dot(OrderBallot.Writer, ballot)), end);
            life = new RecordLife(end, IsDead: false) { State = state, IsReplaceable = true };
            return OrderBallot.TermOf(ballot) == accept.Term;
        }

        if (SiblingSetCodec.TryReadClaimed(accept.Object, out ballot, out ulong earlier, out ReadOnlyMemory<byte> intent) && !key.IsSystem
            && Intent.DraftDigestOf(intent) == 0)
        {
            ulong version = VersionHash.Of(new Dot(OrderBallot.Writer, ballot), new Dot(OrderBallot.Writer, earlier));
            life = new RecordLife(Intent.DueMillisOf(intent), IsDead: false) { State = new(Presence.Unsure, version, 0) };
            freesSpace = !Intent.NeedsSpace(intent);
            return OrderBallot.TermOf(ballot) == accept.Term;
        }

        if ((set is null && !SiblingSetCodec.TryDecode(accept.Object, out set)) || set.StoredEntries.Bytes > inlineBytesMax
            || ReplicaDrafts.NamedBy(key, set) != 0)
            return false;
        freesSpace = !SpaceRules.NeedsSpace(key, SiblingSet.Empty, set);
        life = WriteTraits.LifeOf(key, set) with { State = IndexStates.Of(key, set), IsReplaceable = Layers.IsReplaceable(set) };
        return OrderBallot.TermOf(set.Ballot) == accept.Term;
    }
}
