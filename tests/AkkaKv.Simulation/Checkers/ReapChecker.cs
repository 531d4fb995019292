using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Looks into all members' stores when they agree to remove a key. A value that is left would return only by chance.</summary>
internal sealed class ReapChecker(SimWorld world) : IWorldObserver
{
    public const string Promise = "a key is reaped only when no member has a value or a hint that its tombstone replaces";

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        foreach ((StoreKey key, ulong version) in message is DeadKeysAgreed agreed && to.Node == from.Node ? agreed.Keys : [])
        {
            // A client may have written the key since the members were asked.
            if (!SiblingSetCodec.TryDecode(process.Store.Look(key).Object, out SiblingSet dead) || VersionHash.Of(dead) != version)
                continue;
            foreach (SimNode member in world.Members.Where(static member => member.IsUp))
            {
                NodeStore store = member.Life!.Store;
                if (store.WholeSetOf(key) is { } held && Replaces(dead, held))
                    world.Fail(Promise, $"{from.Node} reaps {dead} of {key}, while {member.Id} holds {held}");
                if (HintCodec.TryDecode(store.Look(key, StoreSpace.Hints).Object, out HintRecord hint) && Replaces(dead, hint.Set))
                    world.Fail(Promise, $"{from.Node} reaps {dead} of {key}, while {member.Id} has a hint with {hint.Set}");
            }
        }
    }

    private static bool Replaces(SiblingSet dead, SiblingSet held) =>
        dead.Includes(held) && !held.Includes(dead) && held.AddsValueTo(VersionVector.Empty);
}
