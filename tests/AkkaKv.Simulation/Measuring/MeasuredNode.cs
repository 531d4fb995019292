using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Trees;
using AkkaKv.Simulation.Virtual;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.Measuring;

/// <summary>
/// One node of a <see cref="MeasuredCluster"/>: its replicas, its anti-entropy, and a store in memory.
/// </summary>
internal sealed class MeasuredNode
{
    private readonly Queue<StoreCompletion> _completions = new();
    private readonly VirtualProcess _process;
    private readonly TreeShape _shape;
    private readonly AntiEntropyOptions _options;
    private readonly IStorePort _port;
    private readonly Action<Address, Message> _reply;

    /// <param name="send">Sends a message of the store: from, to, message.</param>
    public MeasuredNode(VirtualProcess process, Action<Address, Address, Message> send, TreeShape shape, AntiEntropyOptions options)
    {
        _process = process;
        _shape = shape;
        _options = options;
        var store = new Address(process.Node, ActorRole.Store, 0);
        _reply = (to, message) => send(store, to, message);
        _port = new MemoryStore(OptionsOf(process.Node), 1, static _ => 0).OpenPort(0, _completions.Enqueue);
        process.Store = _port.Reader;
    }

    public NodeId Id => _process.Node;

    public void Start()
    {
        for (int partition = 0; partition < _shape.Partitions; partition++)
            _process.Start(ActorRole.Replica, (ulong)partition, new ReplicaActor(new ReplicaOptions(), _shape));
        _process.Start(ActorRole.AntiEntropy, 0, new AntiEntropyActor(_options, _shape));
    }

    public void Deliver(Address to, Message message)
    {
        if (to.Role == ActorRole.Store)
            _port.Submit(message, _reply);
        else
            _process.TryDeliver(to, message);
    }

    /// <summary>Stores an object without using the actors.</summary>
    public void Load(StoreKey key, ReadOnlyMemory<byte> value) =>
        _port.Submit(new StoreWriteRequest(key, value, 0, new Address(Id, ActorRole.Caller, 0)), static (_, _) => { });

    public ReadOnlyMemory<byte> Look(StoreKey key)
    {
        ReadOnlyMemory<byte> found = default;
        _port.Submit(new StoreReadRequest(key, 0, default), (_, message) => found = ((StoreReadResponse)message).Object);
        return found;
    }

    /// <summary>Makes the loaded data durable, without a reply.</summary>
    public void EndLoading() => EndTurn(static (_, _) => { });

    public void EndTurn() => EndTurn(_reply);

    private void EndTurn(Action<Address, Message> reply)
    {
        _port.EndTurn();
        while (_completions.TryDequeue(out StoreCompletion? completion))
            _port.Complete(completion, reply);
    }

    private static StoreOptions OptionsOf(NodeId node) => new()
    {
        Node = node.Name,
        Cluster = "measured",
        Time = TimeProvider.System,
        DrawId = () => StableHash.Of(System.Text.Encoding.ASCII.GetBytes(node.Name)),
        PendingBytesMax = 1L << 40,
    };
}
