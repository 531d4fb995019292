using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Losses;

/// <summary>The files of a stopped node. They come back as from a snapshot of the disk, so the node cannot see that they are copies.</summary>
internal sealed class DirectorySnapshot(NodeProcess node)
{
    private readonly Dictionary<string, byte[]> _files = FilesOf(node).ToDictionary(path => path, File.ReadAllBytes);

    /// <summary>Stops the node for the time of the copy.</summary>
    public static async Task<DirectorySnapshot> TakeAsync(ProcessCluster cluster, NodeProcess node)
    {
        await node.KillAsync();
        var snapshot = new DirectorySnapshot(node);
        await node.RestartAsync();
        await cluster.WaitWholeAsync();
        return snapshot;
    }

    /// <summary>Leaves the node stopped.</summary>
    public async Task ResetAsync()
    {
        await node.KillAsync();
        foreach (string later in FilesOf(node).Except(_files.Keys))
            File.Delete(later);
        foreach ((string path, byte[] bytes) in _files)
            await File.WriteAllBytesAsync(path, bytes);
    }

    // In a snapshot "origin" matches its own file id, as the present one does.
    private static IEnumerable<string> FilesOf(NodeProcess node) =>
        Directory.GetFiles(node.DataDirectory).Where(path => Path.GetFileName(path) != "origin");
}
