using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Storage;
using AkkaKv.Storage.Backlog;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Node.Services;

/// <summary>A store's status as text, for /ready and for people.</summary>
internal static class StoreFacts
{
    // A follower that has stopped for so long is taken for removed. Otherwise its alert would never end.
    private const long BackupLagSecondsMax = 7 * 24 * 3600;

    public static IReadOnlyDictionary<string, string> Of(
        StoreStatus status, StoreIdentity identity, int keysWithTooManySiblings = 0, long? backupAgeSeconds = null, long? lagSeconds = null)
    {
        // A fact without a value is left out.
        var facts = new Dictionary<string, string?>(StringComparer.Ordinal)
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
            ["evictableBytes"] = Number(status.EvictableBytes),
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
            facts[NodeHealth.InsufficientStorage] = disk.Shortage;
        }

        if (status.Backlog is { } backlog)
            AddBacklog(facts, backlog, status.Disk?.FreeBytes ?? 0);
        if (status.Memory is { } memory)
            AddMemory(facts, memory);
        if (status.Compaction is { } compaction)
            AddCompaction(facts, compaction);
        if (status.Scrub is { } scrub)
        {
            facts["scrubs"] = Number(scrub.Scrubs);
            facts["damagedFiles"] = Number(scrub.DamagedFiles);
            facts[NodeHealth.DamagedLog] = DamagedLog.FolderIn(identity.Directory);
        }

        if (status.Encryption is { } encryption)
            AddEncryption(facts, encryption);
        if (status.LastSlowCommits.Count > 0)
            facts["lastSlowCommits"] = string.Join("; ", status.LastSlowCommits);
        if (keysWithTooManySiblings > 0)
            facts["keysWithTooManySiblings"] = Number(keysWithTooManySiblings);
        if (backupAgeSeconds is { } age)
            facts["backupAgeSeconds"] = Number(age);
        if (lagSeconds is <= BackupLagSecondsMax and { } lag)
            facts["backupLagSeconds"] = Number(lag);
        if (status.CutBytes > 0)
            facts["cutBytes"] = Number(status.CutBytes);
        facts["prepareFault"] = status.PrepareFault;
        facts["actorRenewedBecause"] = identity.RenewedBecause;
        var known = facts.Where(static fact => fact.Value is not null).ToDictionary(static fact => fact.Key, static fact => fact.Value!);
        return new SortedDictionary<string, string>(known, StringComparer.Ordinal);
    }

    private static void AddBacklog(Dictionary<string, string?> facts, BacklogStatus backlog, long freeBytes)
    {
        long growth = (long)backlog.BytesPerSecond;
        facts["backlogKeys"] = Number(backlog.Keys);
        facts["backlogBytes"] = Number(backlog.Bytes);
        facts["backlogBytesPerSecond"] = Number(growth);
        facts["isBacklogFailing"] = backlog.Fault is null ? "0" : "1";
        if (growth > 0)
            facts["backlogSecondsLeft"] = Number(Math.Max(0, freeBytes) / growth);
        facts["backlogFault"] = backlog.Fault;
    }

    private static void AddMemory(Dictionary<string, string?> facts, MemorySpaceStatus memory)
    {
        facts["memoryBytes"] = Number(memory.UsedBytes);
        facts["memoryBytesMax"] = Number(memory.BytesMax);
        facts["isMemoryLow"] = memory.Warning is null ? "0" : "1";
        facts["isMemoryFull"] = memory.IsFull ? "1" : "0";
        facts["memoryWarning"] = memory.Warning;
    }

    private static void AddCompaction(Dictionary<string, string?> facts, CompactionStatus compaction)
    {
        facts["compaction"] = compaction.State;
        facts["isCompacting"] = compaction.Percent is null ? "0" : "1";
        facts["compactionPercent"] = Number(compaction.Percent ?? 0);
        facts["compactionWait"] = Number((int)compaction.Wait);
        facts["isCompactionFailing"] = compaction.Fault is null ? "0" : "1";
        facts["compactions"] = Number(compaction.Runs);
        facts["compactionBytesCopied"] = Number(compaction.BytesCopied);
        facts["compactionBytesFreed"] = Number(compaction.BytesFreed);
        facts["compactionFault"] = compaction.Fault;
    }

    private static void AddEncryption(Dictionary<string, string?> facts, EncryptionStatus encryption)
    {
        facts["encryptionKey"] = encryption.CurrentKey;
        facts["encryptionOlderKeys"] = Number(encryption.OlderKeys.Count);
        facts["encryptionBytesLeft"] = Number(encryption.BytesLeft);
        facts["isEncryptionFailing"] = encryption.Fault is null ? "0" : "1";
        facts["encryptionFault"] = encryption.Fault;
    }

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);
}
