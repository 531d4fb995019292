using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Server.Launch;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Server.Tests.Routes;

/// <summary>A message names the real cause, and advises what its reader can do.</summary>
[Collection(nameof(ServedNode))]
public sealed class CauseTests(ServedNode served)
{
    [Fact]
    public async Task A_command_that_begins_with_HEAD_shows_the_reason_that_a_GET_shows()
    {
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade());

        string reason = await ErrorAsync(server, "get k --r 4");

        reason.ShouldContain("4");
        (await ErrorAsync(server, "del k --r 4")).ShouldBe(reason);
        (await ErrorAsync(server, "put k v --replace --r 4")).ShouldBe(reason);
    }

    [Fact]
    public async Task Plain_HTTP_to_a_port_with_TLS_says_so()
    {
        using TestAccess access = await TestAccess.StartAsync();
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade(), certificates: access.Certificates);

        foreach (string command in new[] { "get k", "del k", "put k v" })
            (await ErrorAsync(server, command)).ShouldContain("requires TLS");
    }

    [Fact]
    public void An_installed_server_advises_no_command_of_a_checkout()
    {
        Banner.CommandLineOf("/opt/akkakv-server").ShouldBe((", from the package AkkaKv.Cli:\n", "akkakv"));
        Banner.CommandLineOf(AppContext.BaseDirectory).Install.ShouldContain("dotnet publish");
    }

    private static async Task<string> ErrorAsync(RoutesServer server, string command) =>
        (await CliRun.RunAsync([.. command.Split(' '), "-e", $"http://{server.Http.BaseAddress!.Authority}"], time: TimeProvider.System)).Error;
}
