using AkkaKv.Core.Kernel;
using AkkaKv.Node.Options;
using AkkaKv.Storage;

namespace AkkaKv.Node.Loops;

/// <summary>Connects a loop to the store: the service behind the store's address.</summary>
internal sealed class StoreService(INodeStore store, LoopPort loop) : ILoopService
{
    private readonly IStorePort _port = store.OpenPort(loop.Loop, loop.PostCompletion);
    private readonly Action<Address, Message> _send = loop.Send;

    /// <summary>Sees each fact before it is written.</summary>
    public Action<FactWriteRequest>? WritingFact { get; init; }

    public IStoreReader Reader => _port.Reader;

    public void Deliver(Message message)
    {
        if (message is FactWriteRequest fact)
            WritingFact?.Invoke(fact);
        _port.Submit(message, _send);
    }

    public void Complete(object completion) => _port.Complete((StoreCompletion)completion, _send);

    public void EndTurn() => _port.EndTurn();
}
