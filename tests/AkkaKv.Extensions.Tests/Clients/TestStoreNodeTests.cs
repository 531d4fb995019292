using Akka.Actor;
using Akka.Hosting;
using AkkaKv.Api.Buckets;
using AkkaKv.AspNetCore;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Node.Gateway;
using AkkaKv.Node.Hosting;
using AkkaKv.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Extensions.Tests.Clients;

public sealed class TestStoreNodeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task One_call_replaces_the_node_of_an_actor_system(bool isSingle)
    {
        string directory = Path.Combine(Path.GetTempPath(), ClusterFixture.NewName());
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseTestServer();
        builder.Services.AddRouting().AddLogging().AddHealthChecks().Services.AddAkkaKv().AddAkka("program", akka => _ = isSingle
            ? akka.WithAkkaKvSingleNode(directory)
            : akka.WithAkkaKv(node => (node.NodeName, node.DataDirectory) = ("real", directory)));
        builder.Services.AddAkkaKvTestStore();
        await using WebApplication program = builder.Build();
        program.MapAkkaKv();
        await program.StartAsync();

        await program.Services.GetRequiredService<TestStore>().Client.Bucket<string>("greetings").PutAsync("en", "hello");

        (await program.GetTestClient().GetStringAsync("/kv/greetings/en")).ShouldBe("hello");
        var actors = program.Services.GetRequiredService<ActorRegistry>();
        foreach (IActorRef actor in (IActorRef[])[actors.Get<AkkaKvGateway>(), actors.Get<AkkaKvRegion>()])
            (await actor.Ask<KvGetResponse>(new KvGet("greetings", "en"), Wait.Long)).Siblings.Count.ShouldBe(1);
        (await program.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status.ShouldBe(HealthStatus.Healthy);
        Directory.Exists(directory).ShouldBeFalse();
        await program.StopAsync();
    }
}
