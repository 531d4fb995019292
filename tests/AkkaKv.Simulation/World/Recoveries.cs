using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Replica;

namespace AkkaKv.Simulation.World;

/// <summary>A drill adds one fault, so it first waits for members that recover from an earlier one.</summary>
internal static class Recoveries
{
    public static void AwaitMembers(SimWorld world, Func<SimNode, bool> isReady, int secondsMax) =>
        world.Persists(() => !world.Members.All(isReady), secondsMax * Second, Second);

    public static bool HasCaughtUp(SimNode node) => node.IsUp
        && node.Life!.Store.Log.TryReadFact(RecoveryActor.FactName, out ReadOnlyMemory<byte> voter) && voter.Length == sizeof(ulong)
        && !HasRecoveringMember(node.Life.Store);

    /// <summary>Null while the node is down, or has stored none.</summary>
    public static DirectoryRecord? DirectoryOf(SimNode node) =>
        node.IsUp && node.Life!.Store.Log.TryReadFact(DirectoryRecord.FactName, out ReadOnlyMemory<byte> stored)
            ? DirectoryCodec.DecodeRecord(stored)
            : null;

    public static bool IsRefilled(SimNode node) => HasCaughtUp(node)
        && (!node.Life!.Store.Log.TryReadFact(RefillRecord.FactName, out ReadOnlyMemory<byte> record)
            || RefillRecord.Decode(record).Completeness != Completeness.Refilling);

    private static bool HasRecoveringMember(NodeStore store) => store.KeysOf(StoreSpace.Entries).Exists(key =>
        LogName.Of(key).Index == LogName.HeadIndex
        && LogCodec.DecodeHead(store.Look(key, StoreSpace.Entries).Object) is { State.IsRecovering: true, IsRemoved: false });
}
