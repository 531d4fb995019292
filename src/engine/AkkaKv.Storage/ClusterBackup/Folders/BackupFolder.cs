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

    // A file of its own, because older releases refuse a manifest with further fields.
    private const string InstantName = "one-instant.txt";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Strict)
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        WriteIndented = true,
    };

    [JsonIgnore]
    public bool IsContinuous => Manifest.Logs is not null;

    /// <summary>The ends of the logs at one of the instants; null for the files of the manifest.</summary>
    private IReadOnlyDictionary<string, ulong>? Ends { get; init; }

    /// <summary>The backups in a directory, oldest first.</summary>
    /// <exception cref="BackupException">One of them has an invalid manifest.</exception>
    public static IReadOnlyList<BackupFolder> In(string directory) =>
        [.. Directory.GetDirectories(directory).Where(IsBackup).Select(Read).OrderBy(static backup => backup.Manifest.StartedAt)];

    /// <summary>The backup at a path, or the newest one in it.</summary>
    /// <exception cref="BackupException">There is none, or they are of several clusters.</exception>
    public static BackupFolder Find(string path) => FindAll(path).OrderBy(static backup => backup.Newest().Manifest.StartedAt).Last();

    /// <summary>The backup at a path, or those in it.</summary>
    /// <exception cref="BackupException">There is none, or they are of several clusters.</exception>
    public static IReadOnlyList<BackupFolder> FindAll(string path)
    {
        if (IsBackup(path))
            return [Read(path)];
        IReadOnlyList<BackupFolder> backups = Directory.Exists(path) ? In(path) : [];
        return backups.DistinctBy(static backup => ClusterLineage.Of(backup.Manifest.ClusterId)).Count() switch
        {
            0 => throw new BackupException($"{path} holds no complete backup. Give a backup, or the directory of the backups"),
            1 => backups,
            _ => throw new BackupException($"{path} holds backups of several clusters. Give one of those that 'akkakv backup list' shows"),
        };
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

    public static bool IsBackup(string folder) => File.Exists(Path.Combine(folder, BackupWriter.ManifestName));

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
    public BackupFolder Newest() => IsContinuous && new InstantFile(Folder).Instants is [.., var last] ? At(last) : this;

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

    public void SaveInstant()
    {
        if (Instant)
            WholeFile.Replace(new LocalDisk(Folder), InstantName, "This backup is of one instant.\n"u8);
    }

    /// <summary>Deletes the manifest first, so that a crash leaves no backup with missing files.</summary>
    public void Delete()
    {
        var disk = new LocalDisk(Folder);
        disk.Delete(BackupWriter.ManifestName);
        disk.SyncDirectory();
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
    ];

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

    private static BackupFolder Read(string folder)
    {
        string path = Path.Combine(folder, BackupWriter.ManifestName);
        try
        {
            // A manifest grows with the data, so it has no size limit. Streaming stops at the first invalid byte.
            using FileStream json = File.OpenRead(path);
            if (JsonSerializer.Deserialize<BackupManifest>(json, Json) is { Nodes.Count: > 0 } manifest
                && manifest.Nodes.All(static node => node is not null && node.Files.All(static file => file is not null))
                && (manifest is { Format: FirstFormat or SettlingFormat, Logs: null }
                    || (manifest.Format == ContinuousFormat && HasLogOfEachNode(manifest))))
                return new BackupFolder(folder, manifest, File.Exists(Path.Combine(folder, InstantName)));
        }
        catch (JsonException)
        {
            // Reported below.
        }

        throw new BackupException($"{path} is damaged, or a newer release wrote it. Use that release, or move this backup away");
    }
}
