using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Storage;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Node.Services;

/// <summary>A store's status as text, for /ready and for people.</summary>
internal static class StoreFacts
{
    public static IReadOnlyDictionary<string, string> Of(
        StoreStatus status, StoreIdentity identity, int keysWithTooManySiblings = 0, long? backupAgeSeconds = null)
    {
        var facts = new SortedDictionary<string, string>(StringComparer.Ordinal)
        {
            ["kind"] = status.Kind,
            ["directory"] = identity.Directory,
            ["actor"] = identity.WriterId.ToString("x16", CultureInfo.InvariantCulture),
            ["durability"] = status.Durability?.ToString().ToLowerInvariant() ?? "memory",
            ["keys"] = Number(status.Keys),
            ["userKeys"] = Number(status.UserKeys),
            ["deadKeys"] = Number(status.DeadKeys),
            ["internalKeys"] = Number(status.SystemKeys),
            ["liveBytes"] = Number(status.LiveBytes),
            ["hintKeys"] = Number(status.HintKeys),
            ["hintLiveBytes"] = Number(status.HintLiveBytes),
            ["indexBytes"] = Number(status.IndexBytes),
            ["segments"] = Number(status.Segments),
            ["logBytes"] = Number(status.LogBytes),
            ["records"] = Number(status.Records),
            ["commits"] = Number(status.Commits),
            ["slowCommits"] = Number(status.SlowCommits),
            ["syncs"] = Number(status.Syncs),
        };
        if (status.Disk is { } disk)
        {
            facts["freeBytes"] = Number(disk.FreeBytes);
            facts["isFull"] = disk.Shortage is null ? "0" : "1";
            if (disk.Shortage is { } shortage)
                facts[NodeHealth.InsufficientStorage] = shortage;
        }

        if (status is { Backlog: { } backlog, Disk.FreeBytes: var freeBytes })
            AddBacklog(facts, backlog, freeBytes);
        if (status.Memory is { } memory)
            AddMemory(facts, memory);
        if (status.Compaction is { } compaction)
            AddCompaction(facts, compaction);
        if (status.Scrub is { } scrub)
        {
            facts["scrubs"] = Number(scrub.Scrubs);
            facts["damagedFiles"] = Number(scrub.DamagedFiles);
            if (DamagedLog.FolderIn(identity.Directory) is { } folder)
                facts[NodeHealth.DamagedLog] = folder;
        }

        if (status.Encryption is { } encryption)
            AddEncryption(facts, encryption);
        if (status.LastSlowCommits.Count > 0)
            facts["lastSlowCommits"] = string.Join("; ", status.LastSlowCommits);
        if (keysWithTooManySiblings > 0)
            facts["keysWithTooManySiblings"] = Number(keysWithTooManySiblings);
        if (backupAgeSeconds is { } age)
            facts["backupAgeSeconds"] = Number(age);
        if (status.CutBytes > 0)
            facts["cutBytes"] = Number(status.CutBytes);
        if (status.PrepareFault is { } fault)
            facts["prepareFault"] = fault;
        if (identity.RenewedBecause is { } renewed)
            facts["actorRenewedBecause"] = renewed;
        return facts;
    }

    private static void AddBacklog(SortedDictionary<string, string> facts, BacklogStatus backlog, long freeBytes)
    {
        long growth = (long)backlog.BytesPerSecond;
        facts["backlogKeys"] = Number(backlog.Keys);
        facts["backlogBytes"] = Number(backlog.Bytes);
        facts["backlogBytesPerSecond"] = Number(growth);
        facts["isBacklogFailing"] = backlog.Fault is null ? "0" : "1";
        if (growth > 0)
            facts["backlogSecondsLeft"] = Number(Math.Max(0, freeBytes) / growth);
        if (backlog.Fault is { } fault)
            facts["backlogFault"] = fault;
    }

    private static void AddMemory(SortedDictionary<string, string> facts, MemorySpaceStatus memory)
    {
        facts["memoryBytes"] = Number(memory.UsedBytes);
        facts["memoryBytesMax"] = Number(memory.BytesMax);
        facts["isMemoryLow"] = memory.Warning is null ? "0" : "1";
        facts["isMemoryFull"] = memory.IsFull ? "1" : "0";
        if (memory.Warning is { } warning)
            facts["memoryWarning"] = warning;
    }

    private static void AddCompaction(SortedDictionary<string, string> facts, CompactionStatus compaction)
    {
        facts["compaction"] = compaction.State;
        facts["isCompacting"] = compaction.Percent is null ? "0" : "1";
        facts["compactionPercent"] = Number(compaction.Percent ?? 0);
        facts["compactionWait"] = Number((int)compaction.Wait);
        facts["isCompactionFailing"] = compaction.Fault is null ? "0" : "1";
        facts["compactions"] = Number(compaction.Runs);
        facts["compactionBytesCopied"] = Number(compaction.BytesCopied);
        facts["compactionBytesFreed"] = Number(compaction.BytesFreed);
        if (compaction.Fault is { } failure)
            facts["compactionFault"] = failure;
    }

    private static void AddEncryption(SortedDictionary<string, string> facts, EncryptionStatus encryption)
    {
        facts["encryptionKey"] = encryption.CurrentKey;
        facts["encryptionOlderKeys"] = Number(encryption.OlderKeys.Count);
        facts["encryptionBytesLeft"] = Number(encryption.BytesLeft);
        facts["isEncryptionFailing"] = encryption.Fault is null ? "0" : "1";
        if (encryption.Fault is { } fault)
            facts["encryptionFault"] = fault;
    }

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);
}
