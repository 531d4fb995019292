using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>The files and folders that a store creates in its directory.</summary>
public static class StoreFiles
{
    /// <summary>Their names, in which '*' matches any text.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        LocalDisk.LockName, Manifest.FileName, OriginFile.FileName, SyncedMark.FileName, DamagedLog.FolderName,
        OutdatedLog.FolderPrefix + "*", "segment-*", "compacted-*", BacklogFile.NamePrefix + "*", "*" + WholeFile.UnfinishedExtension,
        LogPurge.FileName,
    ];
}
