using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Leaves the key with the largest hash out of each part of a scan.</summary>
internal sealed class ListsOneKeyLess : Mutation
{
    public override Message? Out(IActorContext context, Address to, Message message) =>
        message is ReplicaScanResponse done ? done with { Keys = [.. done.Keys.OrderBy(key => key.Hash).SkipLast(1)] } : message;
}

/// <summary>A deleted file is gone at once, although a checkpoint still lists it.</summary>
internal sealed class EmptiesDeletedFiles(IStoreDisk inner) : MutantDisk(inner)
{
    public override void Delete(string name)
    {
        if (LogFileName.TryParse(name, out _) && Inner.Open(name) is { } file)
            file.WriteAt(0, new byte[file.Length]);
        Inner.Delete(name);
    }
}

/// <summary>Syncs the folder that has the manifest of a backup, but not the folders of its nodes.</summary>
internal sealed class SyncsOnlyTheTopFolder(IStoreDisk inner) : MutantDisk(inner)
{
    public override void SyncDirectory()
    {
        if (Path.GetDirectoryName(Directory) is "")
            Inner.SyncDirectory();
    }
}

/// <summary>Syncs folders, but no file.</summary>
internal sealed class SyncsNoFile(IStoreDisk inner) : MutantDisk(inner)
{
    protected override IStoreFile Change(IStoreFile file) => new UnsyncedFile(file);

    private sealed class UnsyncedFile(IStoreFile inner) : MutantFile(inner)
    {
        public override void Sync()
        {
        }
    }
}

/// <summary>Leaves the manifest of a failed backup until its whole folder is deleted.</summary>
internal sealed class KeepsTheManifest(IStoreDisk inner) : MutantDisk(inner)
{
    public override void Delete(string name)
    {
        if (name != BackupWriter.ManifestName)
            Inner.Delete(name);
    }
}

/// <summary>Writes the manifest under its final name. Only a crash within that write shows it.</summary>
internal sealed class WritesTheManifestInPlace(IStoreDisk inner) : MutantDisk(inner)
{
    public override IStoreFile Create(string name) =>
        Inner.Create(name == BackupWriter.ManifestName + WholeFile.UnfinishedExtension ? BackupWriter.ManifestName : name);

    public override void Rename(string from, string to)
    {
    }
}
