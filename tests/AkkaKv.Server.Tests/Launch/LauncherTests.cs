using System.Collections;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Node.Events;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Security;
using AkkaKv.Node.Settings;
using AkkaKv.Server.Launch;
using AkkaKv.Serving;

namespace AkkaKv.Server.Tests.Launch;

public sealed class LauncherTests : IDisposable
{
    private readonly string directory = Directory.CreateTempSubdirectory("akkakv-launch-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public void Each_node_gets_all_members_its_own_name_and_directory_and_the_shared_flags()
    {
        var (line, configured) = Read("--data", directory, "--http-port=8001", "--Store:Durability=none");
        var plan = ClusterPlan.Of(line, configured, "/etc/a b.json");
        plan.Select(node => node.Name).ShouldBe(["node-1", "node-2", "node-3"]);
        plan[1].Url.ToString().ShouldBe("http://127.0.0.1:8002/");
        plan[1].Arguments.ShouldBe(
        [
            "--node=node-2",
            $"--data={directory}/node-2",
            "--member=name=node-1,endpoint=127.0.0.1:7101,http=http://127.0.0.1:8001",
            "--member=name=node-2,endpoint=127.0.0.1:7102,http=http://127.0.0.1:8002",
            "--member=name=node-3,endpoint=127.0.0.1:7103,http=http://127.0.0.1:8003",
            "--config=/etc/a b.json",
            $"--Node:Loops={SocketThreads.LoopsOfEach(3)}",
            $"--Store:MemoryBytesMax={new NodeBudget(NodeBudget.OfProcess.MemoryBytes / 3, 0).DataBytes}",
            "--Ids:TicketPrimary=node-1",
            "--Ids:TicketStandby=node-2",
            "--Ids:IncrementNodes=3",
            "--Ids:IncrementIndex=1",
            "--Store:Durability=none",
        ]);
    }

    [Fact]
    public void Each_node_has_a_directory_of_its_own_however_theirs_is_set()
    {
        var (line, configured) = Read("--Node:DataDirectory", directory);
        foreach (var node in ClusterPlan.Of(line, configured, null))
            Read([.. node.Arguments]).Configured.Options!.Node.DataDirectory.ShouldBe(Path.Combine(directory, node.Name));
    }

    [Theory]
    [InlineData("--nodes 3", new[] { 9110, 9111, 9112 })]
    [InlineData("--peer-port 8101", new[] { 0, 0, 0 })]
    [InlineData("--Akka:CommandPort 0", new[] { 0, 0, 0 })]
    [InlineData("--akka:commandport 9200", new[] { 9200, 9201, 9202 })]
    public void No_two_nodes_share_a_command_port(string arguments, int[] ports)
    {
        var (line, configured) = Read(arguments.Split(' '));
        ClusterPlan.Of(line, configured, null)
            .Select(node => Read([.. node.Arguments]).Configured.Options!.Akka.CommandPortOfServer(node.PeerPort))
            .ShouldBe(ports);
    }

    [Fact]
    public void Each_node_gets_the_next_ports_for_Redis_and_memcached()
    {
        var (line, configured) = Read("--redis-port=6379", "--memcached-port=11211", "--Node:RedisCluster=true");
        var second = Read([.. ClusterPlan.Of(line, configured, null)[1].Arguments]).Configured.Options!.Node;
        second.RedisClusterEndpoint.ShouldBe(new DnsEndPoint("127.0.0.1", 6380));
        second.MemcachedListen.ShouldBe(IPEndPoint.Parse("127.0.0.1:11212"));
    }

    [Fact]
    public void A_node_that_listens_on_all_addresses_tells_Redis_clients_the_host_of_its_Http()
    {
        var (line, configured) = Read("--Node:RedisCluster=true");
        string[] arguments = [.. ClusterPlan.Of(line, configured, null)[0].Arguments];
        Read([.. arguments, "--Node:RedisListen=0.0.0.0:6379"]).Configured.Options!.Node.RedisClusterEndpoint!.Host.ShouldBe("127.0.0.1");
    }

    [Fact]
    public void Loops_that_were_set_stay()
    {
        var (line, configured) = Read("--Node:Loops=7");
        foreach (var node in ClusterPlan.Of(line, configured, null))
            Read([.. node.Arguments]).Configured.Options!.Node.Loops.ShouldBe(7);
    }

    [Fact]
    public void A_childs_arguments_are_a_valid_node()
    {
        var (line, configured) = Read("--nodes=5");
        foreach (var node in ClusterPlan.Of(line, configured, null))
        {
            var options = Read([.. node.Arguments]).Configured.Options!;
            options.Self!.Name.ShouldBe(node.Name);
            options.Node.HttpListen!.ToString().ShouldBe($"127.0.0.1:{node.HttpPort}");
            options.Node.DataDirectory.ShouldBe(node.DataDirectory);
        }
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 2)]
    [InlineData(3, 3)]
    public void Fewer_nodes_than_replicas_shrink_the_defaults(int nodes, int n)
    {
        var (line, configured) = Read($"--nodes={nodes}");
        var options = Read([.. ClusterPlan.Of(line, configured, null)[0].Arguments]).Configured.Options!;
        options.Cluster.N.ShouldBe(n);
        options.Cluster.W.ShouldBe(Math.Min(2, nodes));
    }

    [Fact]
    public void What_does_not_fit_a_local_cluster_is_said()
    {
        var (line, configured) = Read("--nodes=1", "--Cluster:N=2");
        ClusterPlan.Errors(line, configured).ShouldHaveSingleItem().ShouldContain("found N = 2 and --nodes 1");
        (line, configured) = Read("--http-port=7100");
        ClusterPlan.Errors(line, configured).ShouldHaveSingleItem().ShouldContain("at least 3 apart");
        (line, configured) = Read(Options.OptionsTests.Members(3));
        ClusterPlan.Errors(line, configured).ShouldHaveSingleItem().ShouldContain("Add --node NAME");
        CommandLine.Parse(["--nodes=10"]).Errors.ShouldHaveSingleItem().ShouldContain("from 1 to 9; found \"10\"");
        CommandLine.Parse(["--node=a", "--restart"]).Errors.ShouldHaveSingleItem().ShouldContain("--restart are options of a local cluster");
    }

    [Fact]
    public void A_setting_takes_its_value_apart_or_behind_an_equals_sign_and_a_later_one_wins()
    {
        var (line, configured) = Read(
            "--node", "a", "--Store:Kind", "log", "--Store:Kind=memory", "config", "show", "--Log:Level", "Warning");
        line.Errors.ShouldBeEmpty();
        line.Kind.ShouldBe(CommandKind.ConfigShow);
        line.Shared.ShouldBe(["--Store:Kind=log", "--Store:Kind=memory", "--Log:Level=Warning"]);
        configured.Settings.Single(setting => setting.Name == "Store:Kind").Text.ShouldBe("memory");
    }

    [Theory]
    [InlineData("--Store:Kind --restart", "--Store:Kind must be followed by a value")]
    [InlineData("--node --restart", "--node must be followed by a value")]
    [InlineData("--nodes", "--nodes must be followed by a value")]
    [InlineData("--member name", "found \"name\" in it")]
    [InlineData("config", "config must be followed by a command; found none. There are show.")]
    [InlineData("config shw", "\"shw\" is not a command. Did you mean show?")]
    [InlineData("--Store:Kind=log more", "\"more\" is not a command.")]
    public void Arguments_that_cannot_be_used_are_errors(string line, string error) =>
        CommandLine.Parse(line.Split(' ')).Errors.ShouldHaveSingleItem().ShouldContain(error);

    [Fact]
    public async Task A_port_in_use_is_named_with_its_flag_and_a_way_out()
    {
        using var occupied = new TcpListener(IPAddress.Loopback, 0);
        occupied.Start();
        var port = ((IPEndPoint)occupied.LocalEndpoint).Port;
        using var errors = new StringWriter { NewLine = "\n" };
        string[] arguments = ["--nodes=1", $"--http-port={port}", $"--peer-port={(port > 40_000 ? port - 10_000 : port + 10_000)}", $"--data={directory}"];
        (await Entry.RunAsync(arguments, Unused, TextWriter.Null, errors)).ShouldBe(ExitCodes.PortInUse);
        errors.ToString().ShouldContain($"{port} (--http-port, for node-1)");
        errors.ToString().ShouldContain("choose other ports, as in --http-port ");
    }

    [Fact]
    public async Task A_nodes_port_in_use_is_named_with_its_setting()
    {
        using var occupied = new TcpListener(IPAddress.Loopback, 0);
        occupied.Start();
        using var errors = new StringWriter { NewLine = "\n" };
        var code = await Entry.RunAsync(Single(((IPEndPoint)occupied.LocalEndpoint).Port, directory), Unused, TextWriter.Null, errors);
        code.ShouldBe(ExitCodes.PortInUse, errors.ToString());
        errors.ToString().ShouldContain("Another program uses");
        errors.ToString().ShouldContain("Node:HttpListen");
    }

    [Fact]
    public async Task A_data_directory_that_is_a_file_is_refused_with_its_exit_code()
    {
        var file = Path.Combine(directory, "file");
        await File.WriteAllTextAsync(file, "");
        using var errors = new StringWriter { NewLine = "\n" };
        (await Entry.RunAsync(Single(FreePort(), file), Unused, TextWriter.Null, errors)).ShouldBe(ExitCodes.DataDirectoryUnusable);
        errors.ToString().ShouldContain($"The data directory {file} must be a directory");
    }

    [Fact]
    public async Task Bad_configuration_lists_every_error_and_config_show_prints_it_too()
    {
        using var errors = new StringWriter { NewLine = "\n" };
        using var output = new StringWriter { NewLine = "\n" };
        (await Entry.RunAsync(["config", "show", "--Cluster:W=9", "--Store:Kin=log"], Unused, output, errors)).ShouldBe(ExitCodes.BadConfiguration);
        errors.ToString().ShouldContain("Unknown setting Store:Kin");
        output.ToString().ShouldContain("Cluster:Partitions");
        (await Entry.RunAsync(["config", "show"], Unused, output, errors)).ShouldBe(ExitCodes.Ok);
        (await Entry.RunAsync(["--help"], Unused, output, errors)).ShouldBe(ExitCodes.Ok);
        output.ToString().ShouldContain("Exit codes: 0 ok");
    }

    [Theory]
    [InlineData("--Cluster:W=3", "Cluster:W  3  flag --Cluster:W\n")]
    [InlineData("--Cluster:W=2", "All settings have their defaults.\n")]
    public async Task Config_show_can_leave_out_the_defaults(string setting, string expected)
    {
        using var output = new StringWriter();
        (await Entry.RunAsync(["config", "show", "--changed", setting], Unused, output, TextWriter.Null)).ShouldBe(ExitCodes.Ok);
        output.ToString().ShouldBe(expected);
    }

    [Fact]
    public async Task A_node_answers_while_it_starts_serves_when_it_has_and_stops_cleanly_with_its_parent()
    {
        var port = FreePort();
        var (line, configured) = Read(Single(port, directory));
        line.Errors.ShouldBeEmpty();
        var host = new FakeHost();
        var parent = new TaskCompletionSource();
        var run = new NodeRunner(configured.Options!, (_, _, _, _) => host, TextWriter.Null).RunAsync(parent.Task);
        await host.Starting.Task;
        using var client = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        (await client.GetAsync(new Uri("/alive", UriKind.Relative))).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await client.GetAsync(new Uri("/ready", UriKind.Relative))).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        await (await client.GetAsync(new Uri("/kv/b/k", UriKind.Relative))).ProblemAsync(503, "not-ready");

        const string Progress = "The store is opening: it has read 3 of 4 files.";
        var logged = new List<NodeEvent>();
        SettingsPlan.Of(configured.Options!, NodeOpening.WithProgress(logged.Add, text => host.Waiting = text)).Store.Opening!(Progress);
        (await (await client.GetAsync(new Uri("/ready", UriKind.Relative))).Content.ReadAsStringAsync()).ShouldContain(Progress);
        logged.ShouldContain(line => line.Id == NodeEventId.StoreOpening && line.Text == Progress);

        host.Started.SetResult();
        while ((await client.GetAsync(new Uri("/ready", UriKind.Relative))).StatusCode != HttpStatusCode.OK)
            await Task.Yield();
        await (await client.GetAsync(new Uri("/kv/b/k", UriKind.Relative))).ProblemAsync(404, "not-found");
        parent.SetResult();
        (await run).ShouldBe(ExitCodes.Ok);
        host.Disposed.ShouldBeTrue();
        ((IdlePeers)host.Peers).DeclinesForwards.ShouldBeTrue();
    }

    [Fact]
    public async Task A_service_stops_its_node_without_a_signal()
    {
        var host = new FakeHost();
        host.Started.SetResult();
        Task<int> run = Entry.RunAsync(
            Single(FreePort(), directory), (_, _, _, _) => host, TextWriter.Null, TextWriter.Null, Task.CompletedTask);
        (await run.WaitAsync(TimeSpan.FromMinutes(2))).ShouldBe(ExitCodes.Ok);
        host.Disposed.ShouldBeTrue();
    }

    [Fact]
    public async Task A_service_refuses_to_run_a_local_cluster()
    {
        using var errors = new StringWriter { NewLine = "\n" };
        (await Entry.RunAsync([], Unused, TextWriter.Null, errors, Task.CompletedTask)).ShouldBe(ExitCodes.BadConfiguration);
        errors.ToString().ShouldContain("Add --node NAME");
    }

    [Fact]
    public async Task A_host_that_refuses_to_start_gives_its_exit_code_and_reason()
    {
        using var errors = new StringWriter { NewLine = "\n" };
        var code = await Entry.RunAsync(
            Single(FreePort(), directory),
            (_, _, _, _) => throw new NodeStartException(ExitCodes.DataDirectoryUnusable, "The directory belongs to node-7."),
            TextWriter.Null,
            errors);
        code.ShouldBe(ExitCodes.DataDirectoryUnusable);
        errors.ToString().ShouldContain("The directory belongs to node-7.");
    }

    [Theory]
    [InlineData(137, "was killed (SIGKILL, exit code 137)")]
    [InlineData(1, "ended with exit code 1")]
    [InlineData(141, "was ended by signal 13 (exit code 141)")]
    public void An_exit_code_has_a_text(int code, string text) => SelfCommand.ExitText(code).ShouldBe(text);

    [Fact]
    public void On_Windows_the_printed_command_is_for_PowerShell() =>
        new SelfCommand(@"C:\a b\x.exe", []) { IsPowerShell = true }.Line(["--node", "a,b", "it's $x"])
            .ShouldBe(@"& 'C:\a b\x.exe' --node 'a,b' 'it''s $x'");

    [Fact]
    public void The_printed_command_survives_a_shell() =>
        new SelfCommand("/usr/bin/dotnet", ["exec", "/a b/x.dll"]) { IsPowerShell = false }.Line(["--node=node-1", "it's"])
            .ShouldBe(@"/usr/bin/dotnet exec '/a b/x.dll' --node=node-1 'it'\''s'");

    private static INodeHost Unused(NodeSettings options, IAkkaKvNode facade, NodeSecurity security, Action<NodeEvent> log) =>
        throw new InvalidOperationException("No node was meant to be made.");

    private static (CommandLine Line, OptionsResult Configured) Read(params string[] arguments)
    {
        var line = CommandLine.Parse(arguments);
        return (line, Configuration.Read(line, new Hashtable(), Path.GetTempPath()));
    }

    private static string[] Single(int port, string data) =>
    [
        "--node=a", $"--member=name=a,endpoint=127.0.0.1:1,http=http://127.0.0.1:{port}", $"--data={data}",
        "--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1", "--Log:Level=None",
    ];

    private static int FreePort()
    {
        using var probe = new TcpListener(IPAddress.Loopback, 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    private sealed class FakeHost : INodeHost
    {
        public IFacadeHost Peers { get; } = new IdlePeers();

        public TaskCompletionSource Starting { get; } = new();

        public TaskCompletionSource Started { get; } = new();

        public bool Disposed { get; private set; }

        public IAkkaKvNode Node { get; } = new FakeAkkaKv();

        public TaskCompletionSource<string> Broken { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<string> Failed => Broken.Task;

        public string Waiting { get; set; } = "";

        public Task StartAsync(CancellationToken cancellation)
        {
            Starting.SetResult();
            return Started.Task;
        }

        public ValueTask DisposeAsync()
        {
            Disposed = true;
            return ValueTask.CompletedTask;
        }
    }
}
