using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Tests.Hosting;
using AkkaKv.Persistence.Sql.Hosting;
using AkkaKv.Persistence.Sql.Tests.Support;
using AkkaCluster = Akka.Cluster.Cluster;

namespace AkkaKv.Persistence.Sql.Tests.Hosting;

/// <summary>Programs on Akka.Hosting in one Akka cluster, whose nodes keep hints and shard state in SQLite.</summary>
/// <param name="directory">The nodes' directories are in it, by their names.</param>
/// <param name="configure">More settings of a node.</param>
/// <param name="count">Members of AkkaKv's cluster, <c>node-1</c> and so on.</param>
internal sealed class SqlProgram(string directory, int count, Action<AkkaKvNodeOptions>? configure = null) : IAsyncDisposable
{
    private readonly AkkaKvMember[] _members =
        [.. FreePorts.Take(count).Select((port, index) => new AkkaKvMember($"node-{index + 1}", $"127.0.0.1:{port}"))];

    private readonly List<ProgramNode> _programs = [];

    /// <summary>Starts a member. The first one founds the Akka cluster.</summary>
    /// <param name="addSqlFirst">Whether the program calls <c>WithAkkaKvSql</c> before <c>WithAkkaKv</c>.</param>
    public async Task<ProgramNode> StartAsync(int index, bool addSqlFirst = false, Action<AkkaConfigurationBuilder>? more = null)
    {
        string[] seeds = [.. _programs.Take(1).Select(program => program.Address.ToString())];
        var node = new ProgramNode(builder =>
        {
            builder.WithRemoting(ProgramNode.AnyPort).WithClustering(new Akka.Cluster.Hosting.ClusterOptions { SeedNodes = seeds });
            if (addSqlFirst)
                builder.WithAkkaKvSql();
            builder.WithAkkaKv(options => Configure(options, index));
            if (!addSqlFirst)
                builder.WithAkkaKvSql();
            more?.Invoke(builder);
        });
        _programs.Add(node);
        await node.StartAsync();
        if (seeds.Length == 0)
            await AkkaCluster.Get(node.System).JoinAsync(node.Address);
        await AkkaKvExtension.Of(node.System).Started.WaitAsync(Waiting.Max);
        return node;
    }

    /// <summary>Stops a member cleanly.</summary>
    public async Task StopAsync(ProgramNode node)
    {
        _programs.Remove(node);
        await node.DisposeAsync();
    }

    /// <summary>Keys with hints for a target that a node has; null while they are unknown.</summary>
    public static async Task<long?> HintsForAsync(ProgramNode node, string target)
    {
        KvResult<NodeReport> report = await node.Api.ReportAsync();
        return report.ValueOrDefault is { IsComplete: true } complete ? complete.Hints.Where(hints => hints.Target == target).Sum(hints => hints.Keys) : null;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (ProgramNode program in _programs)
            await program.DisposeAsync();
    }

    private void Configure(AkkaKvNodeOptions options, int index)
    {
        options.NodeName = _members[index].Name;
        options.DataDirectory = Path.Combine(directory, _members[index].Name);
        options.Partitions = 16;
        options.MemberEvents = MemberEventMode.Ignore;
        options.Hints = HintKeeping.Sqlite;
        options.Settings["Hints:SpreadMillis"] = "1000";
        foreach (AkkaKvMember member in _members)
            options.Members.Add(member);
        configure?.Invoke(options);
    }
}
