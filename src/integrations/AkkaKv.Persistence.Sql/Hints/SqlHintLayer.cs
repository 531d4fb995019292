using Akka.Actor;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;
using Address = AkkaKv.Core.Kernel.Address;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>Hints in a database as a layer in front of a node's store.</summary>
/// <param name="system">The layer's own actor system, which it ends.</param>
/// <param name="hints">The hints.</param>
internal sealed class SqlHintLayer(ActorSystem system, SqlHintStore hints) : INodeStoreLayer
{
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(5);

    public INodeStore Around(INodeStore store) => new NodeStoreWithSqlHints(store, hints);

    public void Start(Action<Address, Message> reply, Action<Exception> failed) => hints.Start(system, reply, failed);

    public async Task StopAsync()
    {
        try
        {
            await hints.StopAsync(StopTimeout);
        }
        catch (TaskCanceledException)
        {
            // The database does not answer. What is not acknowledged may be lost, so its driver need not be waited for.
        }

        await system.Terminate();
    }
}
