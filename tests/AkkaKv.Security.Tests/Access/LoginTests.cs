using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Security.Users;
using AkkaKv.Tests.Shared;
using static AkkaKv.Security.Tests.Access.AccessTest;
using static AkkaKv.Tests.Shared.TestAccess;

namespace AkkaKv.Security.Tests.Access;

public sealed class LoginTests
{
    private const string NewPassword = "another-long-password";

    [Fact]
    public async Task An_unknown_user_and_a_wrong_password_get_the_same_error()
    {
        using TestAccess test = await WithAnnAsync();
        (await test.LoginAsync("ann")).Value.Principal!.Name.ShouldBe("ann");
        (await test.LoginAsync("bob")).Error.ShouldNotBeNull().ShouldBe((await test.LoginAsync("ann", NewPassword)).Error);
    }

    [Fact]
    public async Task Open_logins_follow_changed_grants_and_end_with_their_user()
    {
        using TestAccess test = await WithAnnAsync();
        using X509Certificate2 certificate = test.Certificate("ann");
        ILogin[] logins =
        [
            (await test.LoginAsync("ann")).Value, (await test.LoginAsync(null, await test.TokenAsync("ann"))).Value,
            test.Access.Login(certificate, Source).Value,
        ];
        await test.SetUserAsync("ann", "ids");
        logins.ShouldAllBe(login => login.Principal!.Grants.Single().Permissions == Permissions.Ids);
        await test.ChangeAsync(new(AccessAction.RemoveUser, "ann"));
        logins.ShouldAllBe(login => login.Principal == null);

        await test.SetUserAsync("ann", "ids");
        logins.ShouldAllBe(login => login.Principal == null);
    }

    [Fact]
    public async Task The_certificate_of_a_removed_user_is_not_that_of_a_new_user_with_its_name()
    {
        using TestAccess test = await WithAnnAsync();
        using X509Certificate2 old = test.Certificate("ann");
        await test.ChangeAsync(new(AccessAction.RemoveUser, "ann"));
        test.Clock.Advance(TimeSpan.FromSeconds(1));
        using X509Certificate2 renewed = test.Certificate("ann");
        test.Clock.Advance(TimeSpan.FromSeconds(1));

        await test.SetUserAsync("ann", "ids");

        KvError refusal = test.Access.Login(old, Source).Error.ShouldNotBeNull();
        refusal.Code.ShouldBe(KvErrorCode.Unauthenticated);
        refusal.Detail.ShouldContain("from before the removal of the user ann");
        test.Access.Login(renewed, Source).Value.Principal!.Name.ShouldBe("ann");
        test.Access.Known.RevokedCertificates.ShouldBeEmpty();
    }

    [Fact]
    public void The_removals_are_bounded_and_a_forgotten_one_still_holds()
    {
        DateTimeOffset first = DateTimeOffset.UnixEpoch.AddYears(60);
        AccessDocument document = AccessDocument.Empty("cluster", first) with
        {
            Users = [new("old", new User([]))],
            Revoked = [.. Enumerable.Range(0, 2000).Select(user => $"user {first.ToUnixTimeSeconds() + user} u{user}")],
        };

        document = document.WithRemovalOf("last", first.AddDays(1));
        document.Revoked.Count.ShouldBe(1025);
        var access = new AccessSnapshot(document.SetUser(new(AccessAction.SetUser, "u0"), password: null, first.AddDays(2)).Value);

        access.WasRemovedSince("u0", first).ShouldBeTrue();
        access.WasRemovedSince("u0", first.AddHours(1)).ShouldBeFalse();
        access.WasRemovedSince("old", first).ShouldBeFalse();
    }

    [Fact]
    public async Task A_token_is_its_users_alone_and_ends_at_its_expiry()
    {
        using TestAccess test = await WithAnnAsync();
        string token = await test.TokenAsync("ann", validSeconds: 60);
        ILogin login = (await test.LoginAsync("ann", token)).Value;
        (await test.LoginAsync("admin", token)).IsSuccess.ShouldBeFalse();
        (await test.Access.Admin.ExchangeAsync(login, Source)).Error!.Code.ShouldBe(KvErrorCode.Forbidden);
        test.Clock.Advance(TimeSpan.FromSeconds(60));
        login.Principal.ShouldBeNull();
        (await test.LoginAsync(null, token)).Error!.Detail.ShouldContain("has expired");
    }

    [Theory]
    [InlineData(null)]
    [InlineData(60)]
    public async Task An_old_password_and_its_tokens_end_with_the_grace_period(int? graceSeconds)
    {
        using TestAccess test = await WithAnnAsync();
        ILogin old = (await test.LoginAsync("ann")).Value;
        ILogin token = (await test.LoginAsync(null, (await test.Access.Admin.ExchangeAsync(old, Source)).Value.Secret!)).Value;
        await test.ChangeAsync(new(AccessAction.SetUser, "ann") { Password = NewPassword, ValidSeconds = graceSeconds });
        (await WorksAsync()).ShouldAllBe(works => works == graceSeconds.HasValue);
        (await test.Access.Admin.ExchangeAsync(old, Source)).IsSuccess.ShouldBeFalse();
        test.Clock.Advance(TimeSpan.FromSeconds(60));
        (await WorksAsync()).ShouldAllBe(works => !works);
        (await test.LoginAsync("ann", NewPassword)).IsSuccess.ShouldBeTrue();

        async Task<bool[]> WorksAsync() => [old.Principal is not null, token.Principal is not null, (await test.LoginAsync("ann")).IsSuccess];
    }

    [Theory]
    [InlineData("revoked")]
    [InlineData("expired")]
    [InlineData("retired")]
    public async Task The_login_of_a_certificate_ends_with_the_certificate(string end)
    {
        using TestAccess test = await WithAnnAsync();
        using X509Certificate2 certificate = test.Certificate("ann");
        ILogin login = test.Access.Login(certificate, Source).Value;
        test.Authority.AddAuthority();
        test.Authority.RenewAll();
        test.Certificates.Reload();
        login.Principal.ShouldNotBeNull();
        if (end == "revoked")
            await test.ChangeAsync(new(AccessAction.RevokeCertificate, "00:" + certificate.SerialNumber.ToLowerInvariant()));
        else if (end == "expired")
            test.Clock.Advance(TimeSpan.FromDays(366));
        else
            test.Authority.RetireOldAuthorities();
        test.Certificates.Reload();
        login.Principal.ShouldBeNull();
        test.Access.Login(certificate, Source).Error!.Code.ShouldBe(KvErrorCode.Unauthenticated);
    }

    [Fact]
    public async Task Guesses_stop_the_password_checks_of_their_source_for_a_while()
    {
        using TestAccess test = await WithAnnAsync();
        string token = await test.TokenAsync("ann");
        (await test.LoginAsync("ann")).IsSuccess.ShouldBeTrue();
        for (int guess = 0; guess < 10; guess++)
            (await test.LoginAsync("ann", $"guess-{guess}")).Error!.Code.ShouldBe(KvErrorCode.Unauthenticated);

        (await test.LoginAsync("ann")).Error!.Code.ShouldBe(KvErrorCode.Busy, "a remembered password would confirm a guess");
        (await test.LoginAsync("ann", token)).IsSuccess.ShouldBeTrue();

        // One other address may share the bucket by chance.
        (await Task.WhenAll(Enumerable.Range(1, 3).Select(async host =>
            await test.Access.LoginAsync("ann", Password, Source with { Address = new IPAddress(host) }, default))))
            .ShouldContain(result => result.IsSuccess);
        test.Clock.Advance(TimeSpan.FromSeconds(5));
        (await test.LoginAsync("ann")).IsSuccess.ShouldBeTrue();
    }

    [Fact]
    public async Task Guesses_with_many_names_from_one_IPv6_network_share_a_limit()
    {
        using TestAccess test = await WithAnnAsync();
        var results = await Task.WhenAll(Enumerable.Range(1, 50).Select(async guess =>
            await test.Access.LoginAsync($"user{guess}", Password, new("test", IPAddress.Parse($"2001:db8::{guess}")), default)));
        results.Count(result => result.Error!.Code == KvErrorCode.Unauthenticated).ShouldBe(30);
    }

    [Fact]
    public async Task Many_connections_and_a_client_with_an_outdated_password_reach_no_limit()
    {
        using TestAccess test = await WithAnnAsync();
        await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => test.LoginAsync("ann", "an-outdated-password")));
        (await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => test.LoginAsync("ann")))).ShouldAllBe(result => result.IsSuccess);
    }

    [Fact]
    public async Task The_eleventh_refusal_waits_and_is_audited_although_its_client_leaves()
    {
        using TestAccess test = await StartAsync(options => options with { FailureDelay = Timeout.InfiniteTimeSpan });
        for (int guess = 0; guess < 10; guess++)
            await test.LoginAsync(null, "akv_wrong");
        using var leaving = new CancellationTokenSource();
        Task slowed = test.Access.LoginAsync(null, "akv_wrong", Source, leaving.Token).AsTask();
        await test.SetUserAsync("ann");
        slowed.IsCompleted.ShouldBeFalse();
        await leaving.CancelAsync();
        await slowed;
        test.Events.Count(entry => entry.IsRefusal).ShouldBe(11);
    }

    [Fact]
    public async Task No_secret_is_stored_or_audited()
    {
        using TestAccess test = await WithAnnAsync();
        string token = await test.TokenAsync("ann");
        await test.LoginAsync(user: Password, secret: "ann");
        await test.LoginAsync("admin", token);
        await Should.ThrowAsync<AkkaKvException>(() => test.ChangeAsync(new(AccessAction.RevokeToken, token)));
        string all = string.Join('\n', test.Events) + Encoding.UTF8.GetString(test.Store.Content.Value.Span);
        all.ShouldContain(token.Split('_')[1]);
        all.ShouldNotContain(token.Split('_')[2]);
        all.ShouldNotContain(Password);
    }
}
