using AkkaKv.Storage;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Testing;

/// <summary>A store in memory that outlives its node, as a disk does. A write that the node has not completed is lost.</summary>
internal sealed class KeptStore(INodeStore memory, int loops) : INodeStore
{
    private readonly IStorePort?[] _ports = new IStorePort?[loops];
    private readonly Action<StoreCompletion>[] _completed = new Action<StoreCompletion>[loops];

    public StoreIdentity Identity => memory.Identity;

    public StoreStatus Status => memory.Status;

    public IStorePort OpenPort(int loop, Action<StoreCompletion> completed)
    {
        _completed[loop] = completed;
        return _ports[loop] ??= memory.OpenPort(loop, batch => _completed[loop](batch));
    }

    public bool TryReadFact(string name, out ReadOnlyMemory<byte> value) => memory.TryReadFact(name, out value);

    public void StartScrub() => memory.StartScrub();

    public StorePurge BeginPurge(bool hasRemains = false) => memory.BeginPurge(hasRemains);

    public bool TryBeginCheckpoint(Action<StoreCheckpoint> made) => memory.TryBeginCheckpoint(made);

    public void Dispose()
    {
        // The next start of the node uses the content.
    }
}
