using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using Embedded;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Samples.Tests;

/// <summary>Runs samples/Embedded as one program and as two, and samples/ClusterClient against it.</summary>
public sealed class EmbeddedTests : IAsyncLifetime
{
    // Generous: a machine under load may stall for seconds.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(90);

    private readonly CancellationTokenSource _over = new(Patience);
    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-embedded-").FullName;
    private readonly int[] _ports = FreePorts.Take(4);
    private readonly HttpClient _http = new();
    private readonly List<WebApplication> _programs = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (WebApplication program in _programs)
            await program.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
        _http.Dispose();
        _over.Dispose();
    }

    [Fact]
    public async Task A_program_serves_counts_exports_grows_and_ends_cleanly()
    {
        await using Collector collector = await Collector.StartAsync(
            ("/v1/metrics", "akkakv.store_keys"), ("/v1/traces", "put carts"));
        Uri first = await StartAsync(
            "node-1",
            0,
            $"--OTEL_EXPORTER_OTLP_ENDPOINT={collector.Url}",
            "--OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf",
            "--OTEL_METRIC_EXPORT_INTERVAL=200",
            "--OTEL_BSP_SCHEDULE_DELAY=100");
        await UntilReadyAsync(first);
        (await _http.GetAsync(new Uri(first, "/livez"))).StatusCode.ShouldBe(HttpStatusCode.OK);

        var cart = new StringContent("""["apples"]""", Encoding.UTF8, "application/json");
        (await _http.PutAsync(new Uri(first, "/akkakv/kv/carts/alice"), cart)).StatusCode.ShouldBe(HttpStatusCode.NoContent);
        (await _http.GetStringAsync(new Uri(first, "/carts/alice"))).ShouldBe("""["apples"]""");
        (await _http.GetAsync(new Uri(first, "/carts/bob"))).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        using (var client = new AkkaKvClient(ClientOptions(first), TimeProvider.System, new Random(1)))
            (await client.GetAsync(EntryKey.FromText("carts", "alice"))).Value.Siblings.ShouldHaveSingleItem();
        (await VisitAsync(first)).ShouldBe(1);
        (await VisitAsync(first)).ShouldBe(2);
        await collector.Received("/v1/metrics", "akkakv.store_keys").WaitAsync(_over.Token);
        await collector.Received("/v1/traces", "put carts").WaitAsync(_over.Token);

        Uri second = await StartAsync("node-2", 1, "--AkkaKv:Node:Bootstrap=false", "--AkkaKv:Akka:Join=true");
        await CommitJoinAsync(first, "node-2");
        await UntilReadyAsync(second);
        (await _http.GetStringAsync(new Uri(second, "/carts/alice"))).ShouldBe("""["apples"]""");
        (await VisitAsync(second)).ShouldBe(3);

        foreach (WebApplication program in _programs.AsEnumerable().Reverse())
        {
            ActorSystem system = program.Services.GetRequiredService<ActorSystem>();
            await program.StopAsync(_over.Token);
            system.WhenTerminated.IsCompleted.ShouldBeTrue("the actor system ends with its program");
        }
    }

    [Fact]
    public async Task A_cluster_client_counts_its_runs_and_reports_an_unreachable_cluster()
    {
        Task<(int Code, string Text)> unreachable = RunClusterClientAsync(_ports[1]);
        await UntilReadyAsync(await StartAsync("node-1", 0));

        for (int visit = 1; visit <= 2; visit++)
        {
            (int code, string text) = await RunClusterClientAsync(_ports[0]);
            code.ShouldBe(0, text);
            text.ShouldContain($"visit {visit}");
        }

        (await unreachable).Code.ShouldBe(1);
        (await unreachable).Text.ShouldContain("quorum-not-reached: ");
    }

    private async Task<(int Code, string Text)> RunClusterClientAsync(int akkaPort)
    {
        string dotnet = Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", "..", "dotnet");
        string InOutput(string file) => Path.Combine(AppContext.BaseDirectory, file);

        // The folder has the sample without the libraries that the tests' own frameworks contain, so it runs with those frameworks.
        string[] arguments =
        [
            "exec",
            "--runtimeconfig", InOutput("AkkaKv.Samples.Tests.runtimeconfig.json"),
            "--depsfile", InOutput("AkkaKv.Samples.Tests.deps.json"),
            InOutput("ClusterClient.dll"),
            $"akka.tcp://program@127.0.0.1:{akkaPort}",
        ];
        var start = new ProcessStartInfo(dotnet, arguments)
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using Process process = Process.Start(start)!;
        string text = await process.StandardOutput.ReadToEndAsync(_over.Token);
        await process.WaitForExitAsync(_over.Token);
        return (process.ExitCode, text);
    }

    private static AkkaKvClientOptions ClientOptions(Uri program) => new() { Endpoints = [new Uri(program, "/akkakv")] };

    private async Task<Uri> StartAsync(string node, int index, params string[] more)
    {
        WebApplication program = EmbeddedProgram.Build(
        [
            "--Urls=http://127.0.0.1:0",
            "--Logging:LogLevel:Default=Error",
            $"--Remote:Port={_ports[index]}",
            $"--Seeds:0=akka.tcp://program@127.0.0.1:{_ports[0]}",
            $"--AkkaKv:Node:Name={node}",
            $"--AkkaKv:Node:DataDirectory={Path.Combine(_directory, node)}",
            $"--AkkaKv:Cluster:Members:0:Name={node}",
            $"--AkkaKv:Cluster:Members:0:Endpoint=127.0.0.1:{_ports[2 + index]}",
            "--AkkaKv:Cluster:Partitions=16",
            .. more,
        ]);
        _programs.Add(program);
        await program.StartAsync(_over.Token);
        return new Uri(program.Urls.Single());
    }

    private Task UntilReadyAsync(Uri program) => Wait.UntilAsync(
        "the program is ready",
        async () => (await _http.GetAsync(new Uri(program, "/healthz"), _over.Token)).StatusCode == HttpStatusCode.OK,
        Patience);

    private async Task CommitJoinAsync(Uri program, string node)
    {
        JsonElement changes;
        do
            changes = await _http.GetFromJsonAsync<JsonElement>(new Uri(program, "/akkakv/cluster/changes"), _over.Token);
        while (!changes.GetProperty("staged").EnumerateArray().Any(change => change.GetProperty("node").GetString() == node));
        JsonElement plan = await _http.GetFromJsonAsync<JsonElement>(new Uri(program, "/akkakv/cluster/plan"), _over.Token);
        var commit = new StringContent($$"""{"epoch":{{plan.GetProperty("epoch").GetInt64()}}}""", Encoding.UTF8, "application/json");
        (await _http.PostAsync(new Uri(program, "/akkakv/cluster/commit"), commit, _over.Token)).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    private async Task<int> VisitAsync(Uri program) =>
        await (await _http.PostAsync(new Uri(program, "/visits/start"), null, _over.Token)).EnsureSuccessStatusCode()
            .Content.ReadFromJsonAsync<int>(_over.Token);
}
