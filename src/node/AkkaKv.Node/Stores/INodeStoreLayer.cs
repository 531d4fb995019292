using AkkaKv.Core.Kernel;
using AkkaKv.Storage;

namespace AkkaKv.Node.Stores;

/// <summary>Answers some of a node's store messages in place of its store, as a database of hints does.</summary>
internal interface INodeStoreLayer
{
    /// <summary>Returns the store behind this layer. Called once, before <see cref="Start"/>.</summary>
    INodeStore Around(INodeStore store);

    /// <summary>Starts the layer. Called once, before the node's actors run.</summary>
    /// <param name="reply">Sends a message to an actor of the node. Works on any thread, and is never refused.</param>
    /// <param name="failed">Stops the node, because the layer can no longer keep its promises.</param>
    void Start(Action<Address, Message> reply, Action<Exception> failed);

    /// <summary>
    /// Ends the layer, after the node's actors have ended, or before it was started. Requests without an answer may be stored or not.
    /// </summary>
    Task StopAsync();
}
