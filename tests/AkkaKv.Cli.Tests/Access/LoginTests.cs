using System.Runtime.Versioning;
using System.Text;
using AkkaKv.Cli.Shell;
using AkkaKv.Fakes;
using AkkaKv.Tests;

namespace AkkaKv.Cli.Tests.Access;

public sealed class LoginTests : IDisposable
{
    private const string OneTime = "akv_setup-1_secret";

    private readonly AccessShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task A_password_is_exchanged_for_a_token_that_the_logout_revokes()
    {
        var login = await _shell.RunAsync($"login --user ann {_shell.Cluster}", keys: "open sesamx\be\r");

        _shell.Last.Header("Authorization").ShouldBe("Basic " + Convert.ToBase64String("ann:open sesame"u8));
        (login.Out + login.Error).ShouldNotMatch("sesam|akv_");
        (await File.ReadAllTextAsync(_shell.ProfilePath)).ShouldNotContain("sesam");
        await _shell.RunAsync("put k v");
        _shell.Last.Header("Authorization").ShouldBe("Bearer " + AccessShell.NewToken);
        await _shell.RunAsync("logout");
        Encoding.UTF8.GetString(_shell.Last.Body).ShouldBe("""{"action":"revoke-token","name":"7"}""");
        File.Exists(_shell.ProfilePath).ShouldBeFalse();
    }

    [Fact]
    public async Task A_supplied_token_is_checked_and_stored_but_not_revoked()
    {
        await _shell.LoginAsync("wrong", ExitCode.AccessDenied);
        File.Exists(_shell.ProfilePath).ShouldBeFalse();

        await _shell.LoginAsync("right");
        (await _shell.RunAsync("whoami")).Out.ShouldBe("ann: read@carts\n");
        await _shell.RunAsync("logout");

        (_shell.Last.Path, _shell.Last.Header("Authorization")).ShouldBe(("/security/whoami", "Bearer right"));
    }

    [Fact]
    public async Task The_one_time_token_is_sent_only_when_the_profile_can_be_written()
    {
        string obstacle = _shell.Work.Write("profiles", "not a directory");
        await _shell.LoginAsync(OneTime, ExitCode.Usage);
        _shell.Store.Node.Requests.ShouldBeEmpty();

        File.Delete(obstacle);

        (await _shell.LoginAsync(OneTime)).Error.ShouldContain("akkakv user set admin --password");
    }

    [Fact]
    public async Task The_first_login_is_kept_until_an_administrator_has_a_password()
    {
        await _shell.LoginAsync(OneTime);

        (await _shell.RunAsync("logout", ExitCode.Usage)).Error.ShouldContain("only login");
        await _shell.LoginAsync("another", ExitCode.Usage);

        _shell.AdminHasPassword = true;
        await _shell.RunAsync("logout");
    }

    [FactExcept(Systems.Windows, "needs file modes")]
    [UnsupportedOSPlatform("windows")]
    public async Task A_profile_that_others_can_read_is_refused()
    {
        await _shell.LoginAsync("right");
        File.GetUnixFileMode(_shell.ProfilePath).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);

        File.SetUnixFileMode(_shell.ProfilePath, UnixFileMode.UserRead | UnixFileMode.GroupRead);

        (await _shell.RunAsync("whoami", ExitCode.Usage)).Error.ShouldContain("chmod 600");
    }

    [Theory]
    [InlineData("authorityFiel")]
    [InlineData("token")]
    public async Task A_profile_with_an_unknown_or_repeated_field_is_refused(string name)
    {
        await _shell.LoginAsync("right");
        string profile = await File.ReadAllTextAsync(_shell.ProfilePath);

        await File.WriteAllTextAsync(_shell.ProfilePath, profile.Insert(1, $"\"{name}\":\"x\","));

        (await _shell.RunAsync("whoami", ExitCode.Usage)).Error.ShouldContain("is not a profile");
    }

    [Fact]
    public async Task A_profile_is_used_only_for_its_own_endpoints()
    {
        using var other = new FakeStore();
        await _shell.LoginAsync("right");

        await _shell.RunAsync($"put k v -e {other.Url}");
        await _shell.RunAsync($"put k v -e {other.Url} -e {_shell.Store.Url} --profile default", ExitCode.Usage);
        await _shell.RunAsync($"login -e {other.Url}", ExitCode.Usage, "another");
        await _shell.RunAsync($"put k v -e {_shell.Store.Url}");

        other.Node.Requests.ShouldAllBe(request => request.Header("Authorization") == null);
        (_shell.Last.Method, _shell.Last.Header("Authorization")).ShouldBe(("PUT", "Bearer right"));
    }

    [Fact]
    public async Task An_option_wins_over_a_variable_and_a_variable_over_the_profile()
    {
        await _shell.LoginAsync("stored");
        _shell.Variables["AKKAKV_TOKEN"] = "variable";

        await _shell.RunAsync("whoami");
        _shell.Last.Header("Authorization").ShouldBe("Bearer variable");
        await _shell.RunAsync("whoami --profile default");
        _shell.Last.Header("Authorization").ShouldBe("Bearer stored");
        await _shell.RunAsync($"whoami --cert {_shell.Authority.ClientPath}");
        (_shell.Last.Header("Authorization"), _shell.Last.ClientSerial).ShouldBe((null, _shell.Authority.ReadClientSerial()));
    }

    [Theory]
    [InlineData("whoami --profile ../other", "name must be")]
    [InlineData("whoami --profile missing", "no such profile")]
    [InlineData("whoami --ca missing.crt", "missing.crt")]
    [InlineData("whoami -e https://ann:sesame@localhost", "must not contain")]
    [InlineData("whoami -e http://192.0.2.1", "does not use TLS")]
    [InlineData("bench -e http://192.0.2.1", "does not use TLS")]
    [InlineData("token revoke akv_7_sesame", "only the ID")]
    [InlineData("role set shop operator@carts", "a grant must be")]
    [InlineData("user set ann --password", "is empty")]
    public async Task A_mistake_is_explained_without_the_secret(string arguments, string explanation)
    {
        _shell.Variables["AKKAKV_TOKEN"] = "sesame";

        var run = await _shell.RunAsync(arguments, ExitCode.Usage);

        run.Error.ShouldContain(explanation);
        run.Error.ShouldNotContain("sesame");
    }
}
