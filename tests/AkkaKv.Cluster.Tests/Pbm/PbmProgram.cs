using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api.Security;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Security;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Tests.Hosting;
using AkkaKv.Security.Access;

namespace AkkaKv.Cluster.Tests.Pbm;

/// <summary>A program with a node, a command host and a region of its own. It has not joined an Akka cluster.</summary>
internal sealed class PbmProgram : IAsyncDisposable
{
    private const string Hocon = """
        akka.cluster {
          gossip-interval = 50ms
          leader-actions-interval = 50ms
          periodic-tasks-initial-delay = 50ms
          failure-detector.acceptable-heartbeat-pause = 60s
          singleton-proxy.singleton-identification-interval = 100ms
          sharding.retry-interval = 200ms
        }
        """;

    private readonly TempDirectory _data = new();

    private PbmProgram(Action<AkkaKvNodeOptions>? configure) => Node = new ProgramNode(builder => builder
        .AddHocon(Hocon, HoconAddMode.Prepend)
        .WithRemoting(ProgramNode.AnyPort)
        .WithClustering()
        .WithShardRegion<EchoActor>("echo", _ => Props.Create<EchoActor>(), new EchoExtractor(), new ShardOptions())
        .WithAkkaKv(node =>
        {
            (node.NodeName, node.Endpoint, node.DataDirectory) = ("a", $"127.0.0.1:{FreePorts.TakeRow(1)}", _data.Path);
            (node.Partitions, node.N, node.R, node.W) = (8, 1, 1, 1);
            node.Settings["Store:SegmentBytes"] = "4194304";
            node.Settings["Akka:Sharding"] = "false";
            node.Settings["Akka:MemberEvents"] = "ignore";
            node.Settings["Akka:CommandPort"] = $"{Pbm.Port}";
            configure?.Invoke(node);
        }));

    public PbmTool Pbm { get; } = new(FreePorts.TakeRow(1));

    public ProgramNode Node { get; }

    public static async Task<PbmProgram> StartAsync(Action<AkkaKvNodeOptions>? configure = null)
    {
        var program = new PbmProgram(configure);
        await program.Node.StartAsync();
        await AkkaKvExtension.Of(program.Node.System).Started.WaitAsync(Wait.Long);
        return program;
    }

    public Task JoinAsync(PbmProgram at) => Pbm.ExpectAsync($"cluster join -a {at.Node.Address} --yes", $"^{Node.Address} is up");

    public string ReadFile(string name) => File.ReadAllText(Path.Combine(_data.Path, name));

    public async Task<AccessChanged> ChangeAsync(AccessChange change)
    {
        (var access, var source) = ((AccessControl)Node.Api.Access!, new RequestSource("node", Address: null));
        await Wait.UntilAsync("admin exists", () => access.Known.Users.Count > 0);
        var admin = (await access.LoginAsync("admin", SecureCluster.AdminPassword, source, CancellationToken.None)).Value;
        return (await access.Admin.ChangeAsync(admin, change, source)).Value;
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        _data.Dispose();
    }
}
