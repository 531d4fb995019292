using System.Globalization;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Backup.Folders;

/// <summary>The file <c>backup.json</c>. It is written last: a folder without it is not a backup.</summary>
/// <param name="StartedAt">The backup has every write that was acknowledged before this time.</param>
/// <param name="Without">The members that the operator left out.</param>
internal sealed record BackupManifest(
    int Format, DateTimeOffset StartedAt, string ClusterId, IReadOnlyList<CheckpointInfo> Nodes, IReadOnlyList<string> Without);

/// <summary>One backup: its manifest, and a folder with the files of each node.</summary>
/// <param name="Instant">It is a state in which the whole cluster was at one moment, with all acknowledged writes.</param>
internal sealed record BackupFolder(string Folder, BackupManifest Manifest, bool Instant)
{
    public const int FirstFormat = 1;

    /// <summary>Acknowledged transactions may still be intents. Older releases would drop these, so they must refuse the backup.</summary>
    public const int SettlingFormat = 2;

    // A file of its own, because older releases refuse a manifest with further fields.
    private const string InstantName = "one-instant.txt";

    private static readonly JsonSerializerOptions Json = new(JsonSerializerOptions.Strict)
    {
        PropertyNamingPolicy = JsonNamingPolicy.CamelCase,
        WriteIndented = true,
    };

    /// <summary>The backups in a directory, oldest first.</summary>
    /// <exception cref="BackupException">One of them has an invalid manifest.</exception>
    public static IReadOnlyList<BackupFolder> In(string directory) =>
        [.. Directory.GetDirectories(directory).Where(IsBackup).Select(Read).OrderBy(static backup => backup.Manifest.StartedAt)];

    /// <summary>The backup at a path, or the newest one in it.</summary>
    /// <exception cref="BackupException">There is none, or they are of several clusters.</exception>
    public static BackupFolder Find(string path)
    {
        if (IsBackup(path))
            return Read(path);
        IReadOnlyList<BackupFolder> backups = Directory.Exists(path) ? In(path) : [];
        return backups.DistinctBy(static backup => ClusterLineage.Of(backup.Manifest.ClusterId)).Count() switch
        {
            0 => throw new BackupException($"{path} holds no complete backup. Give a backup, or the directory of the backups"),
            1 => backups[^1],
            _ => throw new BackupException($"{path} holds backups of several clusters. Give one of those that 'akkakv backup list' shows"),
        };
    }

    /// <summary>The path of a file or folder whose name comes from a node or a manifest.</summary>
    /// <exception cref="BackupException">The name would lead out of the directory.</exception>
    public static string Below(string directory, string name) => name is not ("" or "." or "..") && Path.GetFileName(name) == name
        ? Path.Combine(directory, name)
        : throw new BackupException($"'{name}' cannot be the name of a node or a file in a backup");

    public static string NameOf(DateTimeOffset startedAt) => startedAt.ToString("yyyyMMdd'T'HHmmss.fff'Z'", CultureInfo.InvariantCulture);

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
        using StoppedStore store = Open(FolderOf(node), keys);
        StoreCheck check = store.Check();
        inspect(store);
        return check.Damage;
    }

    private static StoppedStore Open(string directory, KeyRing? keys)
    {
        try
        {
            return StoppedStore.Open(directory, keys);
        }
        catch (StoreOpenException refused)
        {
            throw new BackupException(refused.Message);
        }
    }

    private static bool IsBackup(string folder) => File.Exists(Path.Combine(folder, BackupWriter.ManifestName));

    private static BackupFolder Read(string folder)
    {
        string path = Path.Combine(folder, BackupWriter.ManifestName);
        try
        {
            // A manifest grows with the data, so it has no size limit. Streaming stops at the first invalid byte.
            using FileStream json = File.OpenRead(path);
            if (JsonSerializer.Deserialize<BackupManifest>(json, Json) is { Nodes.Count: > 0 } manifest
                && manifest.Format is FirstFormat or SettlingFormat
                && manifest.Nodes.All(static node => node is not null && node.Files.All(static file => file is not null)))
                return new BackupFolder(folder, manifest, File.Exists(Path.Combine(folder, InstantName)));
        }
        catch (JsonException)
        {
            // Reported below.
        }

        throw new BackupException($"{path} is damaged, or a newer release wrote it. Use that release, or move this backup away");
    }
}
