using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;
using AkkaKv.Storage.Log;

namespace AkkaKv.Backup.Folders;

/// <summary>The file <c>backup.json</c>. It is written last: a folder without it is not a backup.</summary>
/// <param name="StartedAt">The backup has every write that was acknowledged before this time.</param>
/// <param name="Without">The members that the operator left out.</param>
internal sealed record BackupManifest(
    int Format, DateTimeOffset StartedAt, string ClusterId, IReadOnlyList<CheckpointInfo> Nodes, IReadOnlyList<string> Without)
{
    /// <summary>In the base of a continuous backup, the end of each node's log; else null.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<LogEnd>? Logs { get; init; }
}

/// <summary>One backup: its manifest, and a folder with the files of each node.</summary>
/// <param name="Instant">It is a state in which the whole cluster was at one moment, with all acknowledged writes.</param>
internal sealed record BackupFolder(string Folder, BackupManifest Manifest, bool Instant)
{
    public const int FirstFormat = 1;

    /// <summary>Acknowledged transactions may still be intents. Older releases would drop these, so they must refuse the backup.</summary>
    public const int SettlingFormat = 2;

    /// <summary>The base of a continuous backup. Older releases would drop its later records, so they must refuse it.</summary>
    public const int ContinuousFormat = 3;

    /// <summary>Ends the name of such a backup. So the rules of scheduled backups leave it alone.</summary>
    public const string ContinuousSuffix = "-follow";

    private const string NameFormat = "yyyyMMdd'T'HHmmss.fff'Z'";

    // Tells a folder that is being written or deleted from one that has lost its manifest.
    private const string UnfinishedName = "unfinished";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Strict)
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        WriteIndented = true,
    };

    [JsonIgnore]
    public bool IsContinuous => Manifest.Logs is not null;

    /// <summary>The same for a cluster before and after it was founded again.</summary>
    public string? Lineage => ClusterLineage.Of(Manifest.ClusterId);

    public string ManifestPath => Path.Combine(Folder, BackupWriter.ManifestName);

    /// <summary>The ends of the logs at one of the instants; null for the files of the manifest.</summary>
    private IReadOnlyDictionary<string, ulong>? Ends { get; init; }

    /// <summary>The backups in a directory, oldest first.</summary>
    /// <param name="unreadable">Receives those without a valid manifest, which are left out.</param>
    public static IReadOnlyList<BackupFolder> In(string directory, Action<LostInstants>? unreadable = null) =>
    [
        .. Directory.GetDirectories(directory).Where(IsBackup).Select(folder => Read(folder, unreadable)).OfType<BackupFolder>()
            .OrderBy(static backup => backup.Manifest.StartedAt),
    ];

    /// <summary>The backup at a path, or those in it. They may be of several clusters.</summary>
    /// <param name="unreadable">Receives those without a valid manifest, which are left out.</param>
    /// <exception cref="BackupException">There is no readable one.</exception>
    public static IReadOnlyList<BackupFolder> FindAll(string path, Action<LostInstants>? unreadable = null)
    {
        List<LostInstants> lost = [];
        IReadOnlyList<BackupFolder> backups = IsBackup(path) ? (Read(path, lost.Add) is { } named ? [named] : [])
            : Directory.Exists(path) ? In(path, lost.Add) : [];
        if (backups.Count == 0 && lost.Count > 0)
            throw new BackupException(string.Join(". ", lost.Select(static one => one.Text))) { IsDamage = true };
        if (backups.Count == 0)
            throw new BackupException($"{path} holds no complete backup. Give a backup, or the directory of the backups");
        lost.ForEach(one => unreadable?.Invoke(one));
        return backups;
    }

    /// <summary>The path of a file or folder whose name comes from a node or a manifest.</summary>
    /// <exception cref="BackupException">The name would lead out of the directory.</exception>
    public static string Below(string directory, string name) => name is not ("" or "." or "..") && Path.GetFileName(name) == name
        ? Path.Combine(directory, name)
        : throw new BackupException($"'{name}' cannot be the name of a node or a file in a backup");

    public static string NameOf(DateTimeOffset startedAt) => startedAt.ToString(NameFormat, CultureInfo.InvariantCulture);

    /// <summary>Whether a follower has given a folder this name.</summary>
    public static bool IsNameOfBase(string name) =>
        DateTime.TryParseExact(name, $"{NameFormat}'{ContinuousSuffix}'", CultureInfo.InvariantCulture, DateTimeStyles.None, out _);

    /// <summary>Whether a backup was completed in a folder. It may have lost its manifest since.</summary>
    public static bool IsBackup(string folder) => (InstantMarker.IsEitherIn(folder) && !File.Exists(Path.Combine(folder, UnfinishedName)))
        || File.Exists(Path.Combine(folder, BackupWriter.ManifestName));

    public InstantFile ReadInstants() => new(Folder, Manifest.StartedAt);

    /// <summary>A continuous backup as a backup of one of its instants.</summary>
    public BackupFolder At(BackupInstant instant) => this with
    {
        Manifest = Manifest with
        {
            StartedAt = instant.Time,
            Nodes = [.. Manifest.Nodes.Where(node => instant.Ends.ContainsKey(node.Node))],
            Without = instant.Without,
        },
        Ends = instant.Ends,
        Instant = true,
    };

    /// <summary>The last instant of a continuous backup; any other backup as it is.</summary>
    public BackupFolder Newest() => IsContinuous && ReadInstants().Instants is [.., var last] ? At(last) : this;

    /// <summary>With all records that any instant uses. It is only for verifying them, because the ends may be of several cuts.</summary>
    public BackupFolder WithAll(InstantFile instants) => this with { Ends = instants.LastEnds() };

    /// <summary>The files of a node, for reading.</summary>
    public IStoreDisk CopyOf(CheckpointInfo node)
    {
        var files = new ReadOnlyDisk(FolderOf(node));
        return Ends?.TryGetValue(node.Node, out ulong end) is true
            ? new ContinuedLog(files, StartOf(node.Node), LogPosition.Unpack(end))
            : files;
    }

    /// <summary>The position at which the later records of a continuous backup begin.</summary>
    public LogPosition StartOf(string node)
    {
        LogEnd log = Manifest.Logs!.First(one => one.Node == node);
        return new LogPosition(log.Segment, log.Offset);
    }

    /// <summary>The bytes of the records that a follower has added to a node's copy.</summary>
    public long TailBytesOf(CheckpointInfo node) => IsContinuous && Directory.Exists(FolderOf(node))
        ? new DirectoryInfo(FolderOf(node)).EnumerateFiles("*" + ContinuedLog.TailExtension).Sum(static file => file.Length)
        : 0;

    /// <summary>Writes the files that must exist before the manifest. <see cref="Finish"/> follows the manifest.</summary>
    /// <param name="cut">Null for a backup that is not of one instant.</param>
    /// <param name="interval">That of a continuous backup's instants; else null.</param>
    public void Prepare(BackupReceipt? cut, TimeSpan? interval)
    {
        var disk = new LocalDisk(Folder);
        WholeFile.Replace(disk, UnfinishedName, []);
        if (cut is null)
        {
            InstantMarker.WriteBestEffort(disk);
        }
        else if (interval is { TotalMilliseconds: var millis })
        {
            Dictionary<string, ulong> ends = Manifest.Nodes.ToDictionary(static node => node.Node, node => StartOf(node.Node).Packed);
            ReadInstants().Append(new BackupInstant(BackupInstant.TimeOf(cut), (long)millis, ends, Manifest.Without));
        }
        else
        {
            InstantMarker.Write(disk, BackupInstant.TimeOf(cut));
        }
    }

    public void Finish() => new LocalDisk(Folder).Delete(UnfinishedName);

    /// <summary>Removes the manifest first, so that a crash leaves no backup with missing files. It needs no space.</summary>
    public void Delete()
    {
        var disk = new LocalDisk(Folder);
        disk.Rename(BackupWriter.ManifestName, UnfinishedName);
        disk.SyncDirectory();
        disk.DeleteIfExists(InstantMarker.FileName);
        disk.DeleteIfExists(InstantMarker.BestEffortName);
        Directory.Delete(Folder, recursive: true);
    }

    public string FolderOf(CheckpointInfo node) => Below(Folder, node.Node);

    public byte[] EncodeManifest() => JsonSerializer.SerializeToUtf8Bytes(Manifest, Json);

    /// <summary>The files of a node that are missing or have another length.</summary>
    public IReadOnlyList<StoreDamage> MissingFilesOf(CheckpointInfo node) =>
    [
        .. node.Files.Select(file => (file.Bytes, Found: new FileInfo(Below(FolderOf(node), file.Name))))
            .Where(static file => !file.Found.Exists || file.Found.Length != file.Bytes)
            .Select(static file => new StoreDamage(file.Found.FullName, 0, $"the file is missing, or does not have {file.Bytes} bytes")),
        .. ShortTailsOf(node),
    ];

    /// <summary>The files of a node's later records that end before the instant. A reader would take their missing end for zeros.</summary>
    public IEnumerable<StoreDamage> ShortTailsOf(CheckpointInfo node)
    {
        if (Ends?.TryGetValue(node.Node, out ulong packed) is not true)
            yield break;
        (LogPosition start, LogPosition end) = (StartOf(node.Node), LogPosition.Unpack(packed));
        for (uint segment = start.Segment; segment <= end.Segment; segment++)
        {
            // The tail of an earlier segment ends with a seal.
            var tail = new FileInfo(Path.Combine(FolderOf(node), ContinuedLog.NameOf(segment) + ContinuedLog.TailExtension));
            long bytes = tail.Exists ? tail.Length : 0;
            if (segment < end.Segment
                ? bytes == 0 || bytes % RecordFormat.Alignment != 0
                : ContinuedLog.TailOffsetOf(segment, start) + bytes < end.Offset)
                yield return new StoreDamage(tail.FullName, bytes, "the file is missing, or ends before its last record");
        }
    }

    /// <summary>Names the files of all nodes and instants that are missing or too short. It reads no record.</summary>
    public IEnumerable<string> MissingFiles()
    {
        InstantFile? instants = IsContinuous ? ReadInstants() : null;
        return Manifest.Nodes.SelectMany((instants is null ? this : WithAll(instants)).MissingFilesOf).Select(static one => $"{one}")
            .Concat(instants?.Lost.Select(static one => one.Text) ?? []).Append(MarkerDamage()).OfType<string>();
    }

    /// <returns>Null unless the <see cref="InstantMarker"/> is damaged or missing.</returns>
    public string? MarkerDamage()
    {
        // Older releases did not mark a best-effort backup. But the checkpoints of a whole one have the id of their cut.
        bool isExpected = Instant || (!InstantMarker.IsEitherIn(Folder) && Manifest.Format != FirstFormat
            && Manifest.Without.Count < Manifest.Nodes.Count && Manifest.Nodes.All(node => node.Id == Manifest.Nodes[0].Id));
        return isExpected && !InstantMarker.Read(Folder).IsValid
            ? $"{Path.Combine(Folder, InstantMarker.FileName)} is missing or damaged"
            : null;
    }

    /// <summary>Verifies that the files of a node are there, and every checksum in them.</summary>
    /// <param name="keys">With them, encrypted values are authenticated too.</param>
    /// <param name="inspect">Receives the copy after its check.</param>
    public IReadOnlyList<StoreDamage> DamageOf(CheckpointInfo node, KeyRing? keys, Action<StoppedStore> inspect)
    {
        if (MissingFilesOf(node) is { Count: > 0 } missing)
            return missing;
        using StoppedStore store = Open(node, keys);
        StoreCheck check = store.Check();
        inspect(store);
        return check.Damage;
    }

    private StoppedStore Open(CheckpointInfo node, KeyRing? keys)
    {
        try
        {
            return Ends is null ? StoppedStore.Open(FolderOf(node), keys) : StoppedStore.Open(CopyOf(node), keys);
        }
        catch (StoreOpenException refused)
        {
            throw new BackupException(refused.Message);
        }
    }

    private static bool HasLogOfEachNode(BackupManifest manifest) =>
        manifest.Logs?.Select(static log => log is { Segment: > 0, Offset: >= SegmentHeader.Bytes } ? log.Node : null)
            .SequenceEqual(manifest.Nodes.Select(static node => node.Node)) is true;

    private static BackupFolder? Read(string folder, Action<LostInstants>? unreadable)
    {
        (string path, string finding) = (Path.Combine(folder, BackupWriter.ManifestName), "is damaged, or a newer release wrote it");
        string marker = Path.Combine(folder, InstantMarker.FileName);
        try
        {
            // A manifest grows with the data, so it has no size limit. Streaming stops at the first invalid byte.
            using FileStream json = File.OpenRead(path);
            if (JsonSerializer.Deserialize<BackupManifest>(json, Json) is { Nodes.Count: > 0 } manifest
                && manifest.Nodes.All(static node => node is not null && node.Files.All(static file => file is not null))
                && (manifest is { Format: FirstFormat or SettlingFormat, Logs: null }
                    || (manifest.Format == ContinuousFormat && HasLogOfEachNode(manifest))))
                return new BackupFolder(folder, manifest, manifest.Logs is not null || File.Exists(marker));
        }
        catch (Exception failure) when (failure is JsonException or IOException or UnauthorizedAccessException)
        {
            finding = failure is JsonException ? finding : $"cannot be read ({failure.Message.TrimEnd('.')})";
        }

        unreadable?.Invoke(LossOf(folder, $"{path} {finding}"));
        return null;
    }

    // Without the manifest, the name and the other files show the times of a backup.
    private static LostInstants LossOf(string folder, string text)
    {
        string name = Path.GetFileName(folder).Replace(ContinuousSuffix, "", StringComparison.Ordinal);
        DateTimeOffset? start =
            DateTimeOffset.TryParseExact(name, NameFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var named)
                ? named
                : null;
        DateTimeOffset? last = InstantMarker.Read(folder).Time
            ?? (new InstantFile(folder, startedAt: default).Instants is [.., var instant] ? instant.Time : start);
        return new LostInstants(text, start ?? default, last ?? new DateTimeOffset(Directory.GetLastWriteTimeUtc(folder)));
    }
}
