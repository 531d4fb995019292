using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>The files and folders that a store creates in its directory. <see cref="LogPurge"/> cleans them.</summary>
public static class StoreFiles
{
    private const string SetAside = "has a log that was set aside. Delete that folder once you know that no data is missing.";

    public static IReadOnlyList<FileKind> Kinds { get; } =
    [
        .. FileKind.WithoutData(LocalDisk.LockName, Manifest.FileName, OriginFile.FileName, SyncedMark.FileName, LogPurge.FileName),
        new($"segment-*{SegmentHeader.UnfinishedExtension}", FileContent.Nothing, FileCleaning.None),
        new($"segment-*{LogFileName.Extension}", FileContent.Values, FileCleaning.Rewrite),
        new($"compacted-*{LogFileName.Extension}", FileContent.Values, FileCleaning.Rewrite),
        new($"segment-*{IndexHeader.Extension}", FileContent.Names, FileCleaning.Delete),
        new($"compacted-*{IndexHeader.Extension}", FileContent.Names, FileCleaning.Delete),
        new(IndexFileWriter.UnfinishedName, FileContent.Names, FileCleaning.Delete),
        new(CompactedFile.UnfinishedName, FileContent.Values, FileCleaning.Delete),
        new(SlicedDeletion.TrashName, FileContent.Values, FileCleaning.Delete),
        new($"{BacklogFile.NamePrefix}*", FileContent.Names, FileCleaning.Wipe),
        new(DamagedLog.FolderName, FileContent.Values, FileCleaning.Report) { Advice = SetAside },
        new($"{OutdatedLog.FolderPrefix}*", FileContent.Values, FileCleaning.Report) { Advice = SetAside },
    ];
}
