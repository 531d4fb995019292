using AkkaKv.Core.Directories;
using AkkaKv.Core.Topology;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Identity;

/// <summary>Recognizes a directory that a release before strong keys has written last.</summary>
/// <remarks>
/// Its node has never voted, so it has lost no vote, and need not catch up with owners that may be dead. Every release with strong keys
/// writes both files at each opening. They are not synced, so the facts must fit too.
/// </remarks>
internal static class FirstRelease
{
    /// <summary>Call it before the opening has synced anything.</summary>
    public static bool HasWrittenLast(IStoreDisk disk, FactTable facts) =>
        !disk.Exists(OriginFile.FileName) && !disk.Exists(SyncedMark.FileName) && !facts.TryRead(DirectoryRecord.FactName, out _)
        && facts.TryRead(TopologyActor.FactName, out ReadOnlyMemory<byte> stored)
        && ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? known) && known.Formats == ClusterFormats.Baseline;
}
