using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using TempDirectory = AkkaKv.Cluster.Tests.Processes.TempDirectory;

namespace AkkaKv.Samples.Tests;

public sealed class AspireHostingTests
{
    private static readonly string Server = Path.Combine(AppContext.BaseDirectory, "AkkaKv.Server.dll");

    [Fact]
    public async Task A_data_directory_keeps_values_and_addresses_for_the_next_run()
    {
        using var data = new TempDirectory();
        int port = FreePorts.TakeRow(2);
        await using (DistributedApplication first = await StartAsync(builder => AddTwoNodes(builder, port)))
        {
            using AkkaKvClient writer = await first.ConnectAsync("store");
            await writer.Bucket<string>("notes").PutAsync("a", "kept");
            await first.StopAsync();
        }

        await using DistributedApplication second = await StartAsync(builder => AddTwoNodes(builder, null));
        using AkkaKvClient client = await second.ConnectAsync("store");
        (await second.GetConnectionStringAsync("store")).ShouldBe($"http://127.0.0.1:{port},http://127.0.0.1:{port + 1}");
        (await client.Bucket<string>("notes").GetAsync("a")).ShouldBe("kept");
        (await client.Ids.NextAsync(IdScheme.Increment)).Error.ShouldBeNull();

        await second.ResourceCommands.ExecuteCommandAsync("store-node-2", KnownResourceCommands.StopCommand);
        await UntilAsync(second, "store", KnownResourceStates.Exited);
        await second.ResourceCommands.ExecuteCommandAsync("store-node-2", KnownResourceCommands.StartCommand);
        await UntilAsync(second, "store", KnownResourceStates.Running);
        (await client.Bucket<string>("notes").GetAsync("a")).ShouldBe("kept");

        void AddTwoNodes(IDistributedApplicationBuilder builder, int? first) =>
            builder.AddAkkaKv("store", nodes: 2, first).WithServer(Server).WithDataDirectory(data.Path)
                .WithSetting("Cluster:Partitions", "16").WithSetting("Limits:RequestTimeoutMillis", "30000");
    }

    [Fact]
    public async Task An_invalid_setting_fails_the_cluster_and_its_dependents_and_leaves_no_data()
    {
        string directory = "";
        await using (DistributedApplication app = await StartAsync(builder =>
        {
            var store = builder.AddAkkaKv("store", nodes: 1).WithServer(Server).WithSetting("Cluster:W", "none");
            builder.AddExecutable("dependent", "true", ".").WaitFor(store);
            builder.CreateResourceBuilder(store.Resource.Nodes[0]).WithArgs(context => directory = Path.GetDirectoryName(
                context.Args.OfType<string>().Single(flag => flag.StartsWith("--data=", StringComparison.Ordinal))["--data=".Length..])!);
        }))
        {
            await UntilAsync(app, "store", KnownResourceStates.FailedToStart);
            await UntilAsync(app, "dependent", KnownResourceStates.FailedToStart);
            Directory.Exists(directory).ShouldBeTrue();
        }

        await Wait.UntilAsync("the temporary directory is deleted", () => !Directory.Exists(directory));
    }

    [Theory]
    [InlineData("""{"Format":1,"Nodes":[{"Http":1,"Peer":2},{"Http":3,"Peer":4}]}""", "has the data of 2 nodes")]
    [InlineData("""{"Format":1,"Nodes":[{"Http":1,"Peer":2}]}""", "has the port 1, not 5")]
    [InlineData("""{"Format":2,"Nodes":[]}""", "does not have the format 1")]
    [InlineData("""{"Format":1,"Nodes":[{"Http":5}]}""", "does not have the format 1")]
    [InlineData("""{"Format":1,"Nodes":[{"Http":1,"Peer":2,"Redis":3}]}""", "cannot be read")]
    [InlineData("", "cannot be read")]
    public async Task A_data_directory_that_does_not_fit_is_refused(string ports, string reason)
    {
        using var data = new TempDirectory();
        await File.WriteAllTextAsync(data.Of("ports.json"), ports);
        var builder = DistributedApplication.CreateBuilder(
            new DistributedApplicationOptions { AssemblyName = "AppHost", DisableDashboard = true });
        builder.AddAkkaKv("store", nodes: 1, port: 5).WithDataDirectory(data.Path);
        await using DistributedApplication app = builder.Build();

        (await Should.ThrowAsync<DistributedApplicationException>(() => app.StartAsync())).Message.ShouldContain(reason);
    }

    [Fact]
    public void A_published_app_has_a_parameter_instead_of_nodes()
    {
        var builder = DistributedApplication.CreateBuilder(["--operation", "publish", "--publisher", "manifest"]);
        var store = builder.AddAkkaKv("store").WithDataDirectory().WithServer(Server).WithRedisEndpoints();

        store.Resource.ConnectionStringExpression.ValueExpression.ShouldBe("{store-urls.value}");
        builder.Resources.OfType<ExecutableResource>().ShouldBeEmpty();
    }

    [Fact]
    public void Only_one_process_at_a_time_can_download_the_tool()
    {
        var builder = DistributedApplication.CreateBuilder();
        builder.AddAkkaKv("a", nodes: 2);
        builder.AddAkkaKv("b", nodes: 1);

        builder.Resources
            .SelectMany(resource => resource.Annotations.OfType<WaitAnnotation>()
                .Where(wait => wait.WaitType == WaitType.WaitForCompletion)
                .Select(wait => $"{wait.Resource.Name} < {resource.Name}"))
            .ShouldBe(["a-setup < a-node-1", "a-setup < a-node-2", "a-setup < b-setup", "b-setup < b-node-1"]);
    }

    private static Task UntilAsync(DistributedApplication app, string name, string state) =>
        app.ResourceNotifications.WaitForResourceAsync(name, state).WaitAsync(SampleApp.Patience);

    private static async Task<DistributedApplication> StartAsync(Action<IDistributedApplicationBuilder> add)
    {
        var builder = await SampleApp.CreateAsync();
        builder.Resources.Clear();
        add(builder);
        DistributedApplication app = await builder.BuildAsync();
        await app.StartAsync().WaitAsync(SampleApp.Patience);
        return app;
    }
}
