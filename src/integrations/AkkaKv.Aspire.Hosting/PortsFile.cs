using System.Text.Json;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace AkkaKv.Aspire.Hosting;

/// <summary>The ports of the first run. The members store each other's addresses with their data, so later runs need the same.</summary>
internal static class PortsFile
{
    private const int Format = 1;
    private const string Remedy = "or delete the directory to start without data.";

    public static void Restore(AkkaKvResource cluster)
    {
        if (!File.Exists(PathOf(cluster)))
            return;
        NodePorts[] stored = Read(PathOf(cluster));
        if (stored.Length != cluster.Nodes.Count)
        {
            throw new DistributedApplicationException(
                $"{cluster.DataDirectory} has the data of {stored.Length} nodes, but {cluster.Name} has {cluster.Nodes.Count}. "
                + $"Use nodes: {stored.Length}, {Remedy}");
        }

        foreach ((ExecutableResource node, NodePorts ports) in cluster.Nodes.Zip(stored))
        {
            if (EndpointOf(node, "http").Port is { } wanted && wanted != ports.Http)
            {
                throw new DistributedApplicationException(
                    $"In {cluster.DataDirectory}, {node.Name} has the port {ports.Http}, not {wanted}. Leave out the port, {Remedy}");
            }

            EndpointOf(node, "http").Port = ports.Http;
            EndpointOf(node, "peer").Port = ports.Peer;
        }
    }

    public static async Task SaveAsync(AkkaKvResource cluster, CancellationToken cancellationToken)
    {
        if (File.Exists(PathOf(cluster)))
            return;
        NodePorts[] ports = [.. cluster.Nodes.Select(node => new NodePorts(node.GetEndpoint("http").Port, node.GetEndpoint("peer").Port))];
        Directory.CreateDirectory(cluster.DataDirectory!);
        string draft = PathOf(cluster) + ".tmp";
        await File.WriteAllTextAsync(draft, JsonSerializer.Serialize(new Contents(Format, ports)), cancellationToken).ConfigureAwait(false);
        File.Move(draft, PathOf(cluster));
    }

    private static NodePorts[] Read(string path)
    {
        try
        {
            using FileStream json = File.OpenRead(path);
            return JsonSerializer.Deserialize<Contents>(json, JsonSerializerOptions.Strict) is { Format: Format, Nodes: { } nodes }
                && Array.TrueForAll(nodes, static ports => ports is { Http: > 0 and <= ushort.MaxValue, Peer: > 0 and <= ushort.MaxValue })
                ? nodes
                : throw new JsonException($"It does not have the format {Format}.");
        }
        catch (JsonException invalid)
        {
            throw new DistributedApplicationException($"{path} cannot be read. {invalid.Message} Restore the file, {Remedy}", invalid);
        }
    }

    private static string PathOf(AkkaKvResource cluster) => Path.Combine(cluster.DataDirectory!, "ports.json");

    private static EndpointAnnotation EndpointOf(ExecutableResource node, string name) =>
        node.Annotations.OfType<EndpointAnnotation>().Single(endpoint => endpoint.Name == name);

    private sealed record Contents(int Format, NodePorts[]? Nodes);

    private readonly record struct NodePorts(int Http, int Peer);
}
