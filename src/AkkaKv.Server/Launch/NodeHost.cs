using AkkaKv.Api;
using AkkaKv.Node.Events;
using AkkaKv.Node.Security;
using AkkaKv.Node.Settings;
using AkkaKv.Serving;

namespace AkkaKv.Server.Launch;

/// <summary>A host that runs one node.</summary>
internal interface INodeHost : IAsyncDisposable
{
    /// <summary>The node's API; used only after <see cref="StartAsync"/> has completed.</summary>
    IAkkaKvNode Node { get; }

    /// <summary>Calls to other nodes; used only after <see cref="StartAsync"/> has completed.</summary>
    IFacadeHost Peers { get; }

    /// <summary>The reason why the start is not complete, for display; empty when it waits for nothing else.</summary>
    string Waiting { get; }

    /// <summary>Completes with the reason when the node has stopped itself because an invariant failed.</summary>
    Task<string> Failed { get; }

    /// <summary>Opens the store, listens to peers, and returns when <see cref="Node"/> may be used; it does not wait for peers.</summary>
    /// <exception cref="NodeStartException">The node cannot run. Has the reason and the exit code.</exception>
    Task StartAsync(CancellationToken cancellation);
}

/// <summary>Makes a host that has not started.</summary>
/// <param name="facade">The API that the web server uses. The node's actors share its limits of requests.</param>
internal delegate INodeHost NodeHostFactory(NodeSettings options, IAkkaKvNode facade, NodeSecurity security, Action<NodeEvent> log);

/// <summary>A node cannot start, for a reason that the operator can correct.</summary>
public sealed class NodeStartException(int exitCode, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>One of <see cref="ExitCodes"/>.</summary>
    public int ExitCode => exitCode;
}
