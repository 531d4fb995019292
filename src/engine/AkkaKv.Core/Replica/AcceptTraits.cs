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
    public static bool TryDescribe(in Accept accept, SiblingSet? set, long inlineBytesMax, out RecordLife life, out bool freesSpace) =>
        BallotOf(accept.Key, accept.Object, set, inlineBytesMax, out life, out freesSpace) is { } ballot
        && OrderBallot.TermOf(ballot) == accept.Term;

    /// <summary>The same for the object of any term.</summary>
    /// <returns>Its ballot; null for an object that is malformed or needs pages.</returns>
    public static ulong? BallotOf(
        StoreKey key, ReadOnlyMemory<byte> bytes, SiblingSet? set, long inlineBytesMax, out RecordLife life, out bool freesSpace)
    {
        (life, freesSpace) = (default, false);
        if (SiblingSetCodec.TryReadLone(bytes, out _, out long end, out ulong ballot) && ballot > 0 && !key.IsDecision)
        {
            var state = new IndexState(Presence.Plain, VersionHash.Of(new Dot(OrderBallot.Writer, ballot)), end);
            life = new RecordLife(end, IsDead: false) { State = state, IsReplaceable = true };
            return ballot;
        }

        if (SiblingSetCodec.TryReadClaimed(bytes, out ballot, out ulong earlier, out ReadOnlyMemory<byte> intent) && !key.IsSystem
            && Intent.DraftDigestOf(intent) == 0)
        {
            ulong version = VersionHash.Of(new Dot(OrderBallot.Writer, ballot), new Dot(OrderBallot.Writer, earlier));
            life = new RecordLife(Intent.DueMillisOf(intent), IsDead: false) { State = new(Presence.Unsure, version, 0) };
            freesSpace = !Intent.NeedsSpace(intent);
            return ballot;
        }

        if ((set is null && !SiblingSetCodec.TryDecode(bytes, out set)) || set.StoredEntries.Bytes > inlineBytesMax
            || ReplicaDrafts.NamedBy(key, set) != 0)
            return null;
        freesSpace = !SpaceRules.NeedsSpace(key, SiblingSet.Empty, set);
        life = WriteTraits.LifeOf(key, set) with { State = IndexStates.Of(key, set), IsReplaceable = Layers.IsReplaceable(set) };
        return set.Ballot;
    }
}
