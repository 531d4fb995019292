using System.Net;
using AkkaKv.Api;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Security;
using AkkaKv.Node.Services;
using AkkaKv.Node.Settings;
using AkkaKv.Persistence.Sql.Hosting;

namespace AkkaKv.Persistence.Sql.Tests.Support;

/// <summary>A cluster of one node, opened as AkkaKv's server opens it.</summary>
internal static class SoloNode
{
    /// <summary>Starts the node, writes a key, and stops it.</summary>
    public static async Task RunAsync(TestDirectory directory, params (string Name, string Value)[] more)
    {
        await using KvNode node = await OpenAsync(directory, new SqlNodePersistence(), more);
        node.Start();
        await PutAsync(node, "v");
    }

    /// <summary>Opens the node at a port that the machine chooses.</summary>
    public static Task<KvNode> OpenAsync(TestDirectory directory, INodePersistence? persistence, params (string Name, string Value)[] more)
    {
        NodeSettings settings = directory.OptionsOf(more).Settings;
        settings = settings with { Node = settings.Node with { PeerListen = new IPEndPoint(IPAddress.Loopback, 0) } };
        return NodeOpening.OpenAsync(
            settings, SecurityOf(settings), persistence, directory.Write, isInProgram: true,
            store => Task.FromResult((store.Configuration, false)));
    }

    public static NodeSecurity SecurityOf(NodeSettings settings) => NodeOpening.OpenSecurity(settings, new InProcessNode());

    /// <summary>Writes a key as soon as the node serves.</summary>
    public static async Task PutAsync(IKeyValueStore store, string value)
    {
        using var over = new CancellationTokenSource(Waiting.Max);
        KvResult<WriteReceipt> written;
        do
            written = await store.PutAsync(EntryKey.FromText("b", "k"), new PutRequest(System.Text.Encoding.UTF8.GetBytes(value)), cancellationToken: over.Token);
        while (written.Error is { Retryable: true } && !over.IsCancellationRequested);
        written.Error.ShouldBeNull();
    }
}
