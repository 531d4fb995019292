using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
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
