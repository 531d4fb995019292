using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Node;

/// <summary>Reads from a node's stored state whether it has every write that the node has acknowledged.</summary>
public static class StoredCompleteness
{
    /// <summary>True for a directory that is new, is being refilled, has lost unsynced writes, or has gone back in time.</summary>
    /// <param name="factOf">Returns the durable fact with a name, or no bytes.</param>
    public static bool MayLackWrites(Func<string, ReadOnlyMemory<byte>> factOf) =>
        factOf(RecoveryActor.FactName).Length != sizeof(ulong)
        || RefillRecord.Decode(factOf(RefillRecord.FactName)).Completeness != Completeness.Complete
        || DirectoryCodec.DecodeRecord(factOf(DirectoryRecord.FactName)) is { Stage: >= DirectoryStage.Outdated };
}
