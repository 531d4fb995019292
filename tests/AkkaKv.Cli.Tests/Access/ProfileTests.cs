using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Tests.Access;

public sealed class ProfileTests : IDisposable
{
    private readonly AccessShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task Commands_use_the_selected_profile_and_do_not_fall_back_when_it_is_removed()
    {
        await _shell.LoginAsync("secret-token");
        await _shell.RunAsync("profile use shop", ExitCode.Usage);
        await _shell.RunAsync($"profile set shop {_shell.Cluster}");
        await _shell.RunAsync("profile use shop");

        await _shell.RunAsync("put k v");
        _shell.Last.Header("Authorization").ShouldBeNull();
        (await _shell.RunAsync("profile list")).Out.ShouldMatch(@"default +token +https.*\nshop \* +none +https");

        await _shell.RunAsync("profile remove shop");
        (await _shell.RunAsync("get k", ExitCode.Usage)).Error.ShouldContain("'shop' no longer exists");
        await _shell.RunAsync("profile use default");
        await _shell.RunAsync("get k");
        _shell.Last.Header("Authorization").ShouldBe("Bearer secret-token");
    }

    [Fact]
    public async Task A_stored_token_is_not_shown_lost_or_given_to_another_cluster()
    {
        await _shell.LoginAsync("secret-token");
        string stored = File.ReadAllText(_shell.ProfilePath);

        (await _shell.RunAsync("profile list -o json")).Out.ShouldNotContain("secret-token");
        await _shell.RunAsync("profile set default -e https://other:7001", ExitCode.Usage);
        await _shell.RunAsync("profile remove default", ExitCode.Usage);

        File.ReadAllText(_shell.ProfilePath).ShouldBe(stored);
    }

    [Fact]
    public async Task Selecting_a_profile_names_the_variable_that_overrides_it()
    {
        _shell.Variables["AKKAKV_ENDPOINTS"] = "http://other:7001";
        (await _shell.RunAsync("profile use default")).Error.ShouldContain("AKKAKV_ENDPOINTS takes precedence");
    }
}
