using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Storage;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>A node's store whose hints are in a database: it passes the messages of the hints' space to them.</summary>
internal sealed class NodeStoreWithSqlHints(INodeStore store, SqlHintStore hints) : INodeStore
{
    public StoreIdentity Identity => store.Identity;

    public StoreStatus Status => hints.AddTo(store.Status);

    public KeptSegments? Kept => store.Kept;

    public IStorePort OpenPort(int loop, Action<StoreCompletion> completed) => new Port(store.OpenPort(loop, completed), hints);

    public bool TryReadFact(string name, out ReadOnlyMemory<byte> value) => store.TryReadFact(name, out value);

    public void StartScrub() => store.StartScrub();

    public StorePurge BeginPurge(bool hasRemains = false) => store.BeginPurge(hasRemains);

    public bool TryBeginCheckpoint(Action<StoreCheckpoint> made) => store.TryBeginCheckpoint(made);

    public void Dispose() => store.Dispose();

    private sealed class Port(IStorePort port, SqlHintStore hints) : IStorePort
    {
        public IStoreReader Reader => port.Reader;

        public void Submit(Message storeMessage, Action<Address, Message> send)
        {
            ulong? hash = storeMessage switch
            {
                StoreReadRequest { Space: StoreSpace.Hints } read => read.Key.Hash,
                StoreWriteRequest { Space: StoreSpace.Hints } write => write.Key.Hash,
                StoreRemoveRequest { Space: StoreSpace.Hints } remove => remove.Key.Hash,
                StoreScanRequest { Space: StoreSpace.Hints } scan => scan.FirstHash,
                _ => null,
            };
            if (hash is { } at)
                hints.Submit(hints.PartitionOf(at), storeMessage);
            else
                port.Submit(storeMessage, send);
        }

        public void EndTurn() => port.EndTurn();

        public void Complete(StoreCompletion completion, Action<Address, Message> send) => port.Complete(completion, send);
    }
}
