using System.Net;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Services;
using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Tests.Routes;

/// <summary>A real cluster of one node with its store on disk. Each test puts its own web server in front of it.</summary>
public sealed class ServedNode : IAsyncLifetime
{
    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("akkakv-routes-");

    internal KvNode Node { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        NodeSettings settings = AkkaKvOptions.Of(new Dictionary<string, string>
        {
            ["Cluster:N"] = "1", ["Cluster:R"] = "1", ["Cluster:W"] = "1", ["Cluster:Partitions"] = "16",
            ["Cluster:Members:0:Name"] = "solo", ["Cluster:Members:0:Endpoint"] = "127.0.0.1:4053",
            ["Node:Name"] = "solo", ["Node:DataDirectory"] = _data.FullName, ["Node:Loops"] = "1",
            ["Limits:RequestTimeoutMillis"] = "50000", ["Limits:ValueBytesMax"] = "1048576",
        }).Settings;
        settings = settings with { Node = settings.Node with { PeerListen = new IPEndPoint(IPAddress.Loopback, 0) } };
        Node = await NodeOpening.OpenAsync(
            settings, NodeOpening.OpenSecurity(settings, new InProcessNode()), persistence: null, _ => { }, isInProgram: true,
            store => Task.FromResult((store.Configuration, false)));
        Node.Start();
        await Wait.UntilAsync("the node issues ids", async () => (await Node.Ids.NextAsync(IdScheme.Snowflake)).IsSuccess);
        await Wait.UntilAsync(
            "the node votes", async () => (await Node.GetAsync(EntryKey.FromText("strong:b", "k"), null, default)).IsSuccess);
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        _data.Delete(recursive: true);
    }

    /// <summary>The node as the server sees it, with its own budgets.</summary>
    internal InProcessNode Facade(IAccessControl? access = null, KvLimits? limits = null)
    {
        var service = new InProcessNode(new NodeLifecycle { Access = access });
        service.Lifecycle.Configure("solo", limits ?? Node.Limits, new ClusterFacts("solo", "fingerprint", 1, 1));
        service.Lifecycle.Open(Node);
        return service;
    }
}

[CollectionDefinition(nameof(ServedNode))]
public sealed class ServedNodeCollection : ICollectionFixture<ServedNode>;
