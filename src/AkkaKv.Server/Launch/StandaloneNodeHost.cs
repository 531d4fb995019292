using System.Net.Sockets;
using AkkaKv.Api;
using AkkaKv.Node.Events;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Security;
using AkkaKv.Node.Settings;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Server.Launch;

/// <summary>Runs a node: first its store, then its actor system, which joins the Akka cluster of the other members.</summary>
internal sealed class StandaloneNodeHost(NodeSettings settings, IAkkaKvNode facade, NodeSecurity security, Action<NodeEvent> log)
    : INodeHost
{
    private readonly INodePersistence? _persistence = SqlPackage.Load();
    private readonly TaskCompletionSource<string> _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private KvNode? _node;
    private StandaloneActorSystem? _system;
    private string _waiting = "";

    public IAkkaKvNode Node => _node ?? throw new InvalidOperationException("The API is used after the start.");

    public IFacadeHost Peers => ((KvNode)Node).Peers;

    public string Waiting => _waiting;

    public Task<string> Failed => _failed.Task;

    /// <inheritdoc cref="NodeFailure.NeedsReopening"/>
    public bool NeedsReopening => _node?.Stopped is { IsCompleted: true, Result.NeedsReopening: true };

    public async Task StartAsync(CancellationToken cancellation)
    {
        KvNode node = _node = await OpenAsync(cancellation);
        SettleHeap();
        node.Member.Attach(RequestGate.Of(facade));
        node.Start();
        _ = WatchAsync(node);
        _system = await StartActorsAsync(node);
        NodeOpening.LogStart(settings, node, log);
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            if (_system is not null)
                await _system.DisposeAsync();
        }
        finally
        {
            // The store is closed even if the actor system fails to stop.
            if (_node is not null)
                await _node.DisposeAsync();
        }
    }

    // No request waits for these pauses yet. The first collections move the index to the oldest generation, so that none has to while
    // the node serves. The last one returns the tables that the index outgrew while it was loaded, which a quiet node would keep.
    private static void SettleHeap()
    {
        for (int generation = 0; generation < GC.MaxGeneration; generation++)
            GC.Collect();
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    private async Task<KvNode> OpenAsync(CancellationToken cancellation)
    {
        try
        {
            using var http = ClusterHttp.NewClient(TimeSpan.FromSeconds(20), security.Certificates);
            return await NodeOpening.OpenStandaloneAsync(
                settings, security, _persistence, new JoinClient(http), log, text => _waiting = text, cancellation);
        }
        catch (NodeRefusedException refused)
        {
            throw new NodeStartException(ExitCodeOf(refused.Refusal), refused.Message, refused);
        }
        catch (SocketException refused) when (refused.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            throw new NodeStartException(
                ExitCodes.PortInUse,
                PortText.InUse(settings.Node.PeerListen!, "the peer protocol", "the member's Endpoint, or Node:PeerListen"),
                refused);
        }
        catch (SocketException refused)
        {
            throw new NodeStartException(
                ExitCodes.Failed,
                $"The peer protocol cannot listen on {settings.Node.PeerListen}: {refused.Message}. Choose an address of this "
                    + "machine with Node:PeerListen.",
                refused);
        }
    }

    private async Task<StandaloneActorSystem> StartActorsAsync(KvNode node)
    {
        try
        {
            return await StandaloneActorSystem.StartAsync(settings, node, node, _persistence, log);
        }
        catch (AkkaKvConfigurationException refused)
        {
            throw new NodeStartException(ExitCodes.BadConfiguration, refused.Message, refused);
        }
        catch (SocketException refused)
        {
            throw new NodeStartException(
                ExitCodes.PortInUse,
                $"Akka.Remote cannot listen at port {settings.AkkaPort} of {settings.Node.PeerListen!.Address}: {refused.Message}. "
                    + "Choose another with Akka:Port.",
                refused);
        }
    }

    private static int ExitCodeOf(NodeRefusal refusal) => refusal switch
    {
        NodeRefusal.DataDirectory => ExitCodes.DataDirectoryUnusable,
        NodeRefusal.Cluster => ExitCodes.ClusterRefused,
        _ => ExitCodes.BadConfiguration,
    };

    private async Task WatchAsync(KvNode node)
    {
        if (await node.Stopped is { } failure)
            _failed.TrySetResult(failure.ToString());
    }
}
