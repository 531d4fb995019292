using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Log;

/// <summary>Error texts for corruption: each names the file, the offset and what to do.</summary>
internal static class StoreErrors
{
    public static StoreOpenException Corrupt(string path, long offset, string finding) => new(
        $"{path} is corrupt at offset {offset}: {finding}. Nothing was changed. Start the server with --repair-damaged, or move the " +
        "data directory away and start the node empty: it then takes a new identity and is refilled by the other replicas.")
    {
        Damage = new StoreDamage(path, offset, finding),
    };

    public static StoreOpenException Backup(string directory) => new(
        $"{directory} is part of a backup. A node that started in it would lose writes, because it lacks the versions made since. " +
        "Start the node with an empty directory. To get the values of the backup, run 'akkakv restore'.");

    public static StoreOpenException Encrypted(string directory) => new(
        $"{directory} is encrypted, and the node has no key file. Nothing was changed. Set Store:EncryptionKeyFile.");

    public static StoreOpenException KeysUnlisted(string directory) => new(
        $"{directory} has encrypted records, but its manifest is from before the encryption. Nothing was changed. " +
        "Put the right manifest back, or start the node with an empty directory.");

    public static StoreOpenException NewerFormat(string path, uint found, uint supported) => new(
        $"{path} has format version {found}; this program reads versions up to {supported}. " +
        "Start the version that wrote it, or a later one.");

    public static StoreOpenException NewerRecord(string path, long offset, byte type) => new(
        $"{path} holds a valid record of type {type} at offset {offset}, which this program does not know. A newer version wrote it. " +
        "Start that version or a later one.");
}
