using System.Formats.Tar;
using System.IO.Compression;
using AkkaKv.Architecture.Tests;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>An archive of tests/Released/write-fixture.</summary>
/// <param name="ManifestFormat">The format of its directories' manifests.</param>
/// <param name="Features">Those arguments of the script that a test must know.</param>
internal sealed record Fixture(string Name, int ManifestFormat, string Features)
{
    private static readonly Fixture[] All =
    [
        new("directory-1", 1, ""),
        new("directory-2", 2, ""),
        new("directory-3", 3, "encrypted structures"),
        new("users-and-backups", 2, "structures users"),
        new("format-level-2", 2, "structures ordered payments"),
        new("format-level-3", 2, "structures ordered large datacenters payments"),
        new("format-level-4", 1, "structures ordered renewed payments"),
        new("level-4-encrypted", 3, "encrypted structures backlog payments"),
        new("level-1-dead", 1, "structures dead"),
        new("level-3-staged", 1, "structures staged"),
        new("two-founders", 1, "structures unfounded"),
        new("format-level-5", 4, "structures renewed prolonged payments"),
        new("level-5-sizes", 4, "structures sizes"),
        new("continuous-backup", 4, "structures followed"),
        new("level-5-history", 4, "structures ordered renewed prolonged history cache payments"),
        new("level-5-followed", 4, "structures history cache followed"),
        new("level-5-locked", 4, "structures locked payments"),
    ];

    /// <summary>A cluster on its directories. A dead member does not start.</summary>
    public ClusterShape Shape
    {
        get
        {
            var shape = new ClusterShape { Prepare = Prepare, Start = StartAsync };
            return !Has("datacenters") ? shape : shape with
            {
                Settings = [.. shape.Settings, "--Cluster:Datacenters=east=2,west=1"],
                MemberFor = static (_, member) => $"{member.Member},datacenter={(member.Name == "node-3" ? "west" : "east")}",
            };
        }
    }

    public static Fixture Of(string name) => All.Single(fixture => fixture.Name == name);

    public bool Has(string feature) => Features.Split(' ').Contains(feature);

    public void Extract(string directory)
    {
        using FileStream file = File.OpenRead(Path.Combine(SourceTree.Root, "tests", "Released", Name + ".tar.gz"));
        using var archive = new GZipStream(file, CompressionMode.Decompress);
        TarFile.ExtractToDirectory(archive, directory, overwriteFiles: true);
    }

    /// <summary>Starts the members that are alive, and waits until they are ready.</summary>
    public async Task StartAsync(ProcessCluster cluster)
    {
        NodeProcess[] alive = [.. cluster.Nodes.Take(Has("dead") ? 2 : 3)];
        Array.ForEach(alive, node => node.Start());
        foreach (NodeProcess node in alive)
            await node.WaitReadyAsync();
        foreach (NodeProcess node in alive)
            await ProcessCluster.WaitReachableAsync(node, alive.Length);
    }

    private void Prepare(NodeProcess node)
    {
        if (node.Name == "node-1")
        {
            Extract(Path.GetDirectoryName(node.DataDirectory)!);
            BitConverter.ToInt32(File.ReadAllBytes(Path.Combine(node.DataDirectory, "manifest")), 8).ShouldBe(ManifestFormat);
        }

        // An upgrade keeps the directory in its place. With this file the node would take the unpacked one for a copy.
        if (Directory.Exists(node.DataDirectory))
            File.Delete(Path.Combine(node.DataDirectory, "origin"));
        node.Arguments =
        [
            .. node.Arguments, "--Cluster:Partitions=8", "--Limits:RequestTimeoutMillis=20000", "--Hints:SpreadMillis=1000",
            "--Ids:TicketPrimary=node-1", "--Ids:IncrementNodes=3", $"--Ids:IncrementIndex={node.Name[^1] - '1'}",
            .. Has("encrypted") ? ["--Store:EncryptionKeyFile=keys"] : Array.Empty<string>(),
        ];
        RedisCluster.Shape.Prepare(node);
    }
}
