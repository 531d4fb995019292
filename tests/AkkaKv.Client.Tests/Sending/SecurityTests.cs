using System.Net;
using System.Net.Sockets;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Strong;
using AkkaKv.Client.Options;
using AkkaKv.Fakes;
using AkkaKv.Tests;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Client.Tests.Sending;

public sealed class SecurityTests : IDisposable
{
    private static readonly EntryKey Key = EntryKey.FromText("default", "k");
    private static readonly PutRequest Value = new("v"u8.ToArray());
    private static readonly FakeAnswer Refusal = new(401, []);

    private readonly TestAuthority _authority = new();
    private readonly ShortTime _time = new();
    private readonly FakeStore _store;

    public SecurityTests() => _store = new FakeStore(_authority.Node);

    private ClientSecurityOptions Trusting => new() { AuthorityFile = _authority.Files.AuthorityPath };

    public void Dispose()
    {
        _store.Dispose();
        _authority.Dispose();
    }

    [Fact]
    public async Task A_password_is_sent_in_UTF8_and_is_not_in_the_text_of_the_options()
    {
        var security = Trusting with { Credentials = Credentials.FromPassword("test", "123£") };
        using var client = Client(security);

        (await client.PutAsync(Key, Value)).Error.ShouldBeNull();

        // The example of RFC 7617, section 2.1.
        _store.Node.Requests.Single().Header("Authorization").ShouldBe("Basic dGVzdDoxMjPCow==");
        OptionsOf(security).ToString().ShouldNotMatch("£|dGVz");
    }

    [Fact]
    public async Task A_node_of_another_authority_gets_no_request_until_the_file_lists_that_authority()
    {
        using var other = new TestAuthority();
        using var client = Client(new() { AuthorityFile = other.Files.AuthorityPath });

        KvError error = (await client.PutAsync(Key, Value)).Error.ShouldNotBeNull();

        (error.Outcome, error.Retryable, client.Retries, _store.Node.Requests.Count).ShouldBe((KvOutcome.NotAttempted, false, 0, 0));
        error.Detail.ShouldContain("ca.crt");
        await File.AppendAllTextAsync(other.Files.AuthorityPath, await File.ReadAllTextAsync(_authority.Files.AuthorityPath));
        (await client.PutAsync(Key, Value)).Error.ShouldBeNull();
    }

    [TheoryExcept(Systems.MacOS, "its loopback lacks 127.0.0.2")]
    [InlineData("127.0.0.2", true)]
    [InlineData("127.0.0.3", false)]
    public async Task A_certificate_must_name_the_host(string named, bool isAccepted)
    {
        using var other = new TestAuthority(named);
        using var node = new FakeNode(_ => new FakeAnswer(404, [], FakeAnswer.Siblings(0)), other.Node, "127.0.0.2");
        using var client = Client(new() { AuthorityFile = other.Files.AuthorityPath }, node.Url);

        (await client.GetAsync(Key)).IsSuccess.ShouldBe(isAccepted);
    }

    [Fact]
    public async Task An_untrusted_node_does_not_fail_a_call_that_another_can_serve()
    {
        using var other = new TestAuthority();
        using var untrusted = new FakeStore(other.Node);
        using var client = Client(Trusting, untrusted.Url, _store.Url);

        (await client.PutAsync(Key, Value)).Error.ShouldBeNull();

        untrusted.Node.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_write_that_times_out_in_the_handshake_is_not_attempted()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        using var client = Client(Trusting, new Uri($"https://{silent.LocalEndpoint}"));
        var put = client.PutAsync(Key, Value).AsTask();
        using Socket accepted = await silent.AcceptSocketAsync();
        await accepted.ReceiveAsync(new byte[1]);

        _time.Advance(TimeSpan.FromMinutes(1));

        (await put).Error.ShouldNotBeNull().Outcome.ShouldBe(KvOutcome.NotAttempted);
    }

    [Fact]
    public async Task A_delete_that_times_out_after_the_handshake_is_indeterminate()
    {
        _store.Before = _ =>
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            return FakeAnswer.Hang;
        };
        using var client = Client(Trusting);

        (await client.DeleteAsync(Key)).Error.ShouldNotBeNull().Outcome.ShouldBe(KvOutcome.Indeterminate);
    }

    [Fact]
    public async Task A_renewed_certificate_is_used_while_a_call_with_the_old_one_finishes()
    {
        using SemaphoreSlim arrived = new(0), released = new(0);
        _store.Before = request =>
        {
            if (request.Method == "PUT" && arrived.Release() == 0)
                released.Wait();
            return null;
        };
        string old = _authority.ReadClientSerial();
        using var client = Client(Trusting with { CertificateFile = _authority.ClientPath });
        var put = client.PutAsync(Key, Value).AsTask();
        await arrived.WaitAsync();
        (await client.GetAsync(Key)).Error.ShouldBeNull();

        _authority.Files.Renew(_authority.ClientPath);
        _time.Advance(TimeSpan.FromSeconds(1));
        (await client.GetAsync(Key)).Error.ShouldBeNull();
        released.Release();

        (await put).Error.ShouldBeNull();
        _store.Node.Requests.Select(static request => request.ClientSerial).ShouldBe([old, old, _authority.ReadClientSerial()]);
    }

    [Fact]
    public async Task Replaced_credentials_fail_no_call_even_if_the_old_ones_end_at_once()
    {
        string valid = "first";
        _store.Before = request =>
            request.Header("Authorization") == $"Bearer {valid}" && request.ClientSerial == _authority.ReadClientSerial() ? null : Refusal;
        using var client = Client(Trusting with { TokenFile = _authority.Write("token", "first\n"), CertificateFile = _authority.ClientPath });
        Action[] rotations =
        [
            () => _authority.Write("token", valid = "second"),
            () => _authority.Files.Renew(_authority.ClientPath),
            () => client.UseCredentials(Credentials.FromToken(valid = "third")),
        ];

        foreach (Action rotate in rotations)
        {
            rotate();
            (await client.PutAsync(Key, Value)).Error.ShouldBeNull();
        }

        valid = "unknown";
        (await client.PutAsync(Key, Value)).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.Unauthenticated);
    }

    [Fact]
    public async Task A_half_written_file_stops_a_new_client_but_not_a_running_one()
    {
        using var client = Client(Trusting);
        _authority.Write("ca.crt", "-----BEGIN CERT");
        _time.Advance(TimeSpan.FromSeconds(1));

        (await client.PutAsync(Key, Value)).Error.ShouldBeNull();
        Should.Throw<ArgumentException>(() => Client(Trusting)).Message.ShouldContain(_authority.Files.AuthorityPath);
    }

    [Fact]
    public async Task Secrets_go_to_another_machine_without_TLS_only_by_an_option()
    {
        var remote = new Uri("http://192.0.2.1:7001");
        var security = new ClientSecurityOptions { Credentials = Credentials.FromToken("secret") };
        using AkkaKvClient local = Client(security, new Uri("http://localhost:1")), anonymous = Client(new(), remote);

        Should.Throw<ArgumentException>(() => Client(security, remote)).Message.ShouldContain("does not use TLS");
        Should.NotThrow(() => Client(security with { AllowPlaintextCredentials = true }, remote).Dispose());
        (await local.DiagnosticsOf(remote).ReportAsync()).ToString().ShouldContain("does not use TLS");
        (await anonymous.Access.ChangeAsync(new(AccessAction.SetUser, "ann") { Password = "secret" })).ToString().ShouldContain("does not use TLS");
    }

    [Fact]
    public async Task A_client_with_TLS_sends_no_token_to_a_member_that_is_listed_with_http()
    {
        using var plain = new FakeStore();
        using var client = Client(Trusting with { Credentials = Credentials.FromToken("secret") });

        (await client.DiagnosticsOf(plain.Url).HealthAsync()).ToString().ShouldContain("needs TLS");

        plain.Node.Requests.ShouldBeEmpty();
    }

    [Fact]
    public async Task A_redirect_is_not_followed()
    {
        _store.Before = request => request.Path == "/other" ? null : new FakeAnswer(307, [], ("Location", "/other"));
        using var client = Client(Trusting with { Credentials = Credentials.FromToken("secret") });

        (await client.GetAsync(Key)).IsSuccess.ShouldBeFalse();

        _store.Node.Requests.Count.ShouldBe(1);
    }

    [Theory]
    [InlineData(401, KvErrorCode.Unauthenticated)]
    [InlineData(403, KvErrorCode.Forbidden)]
    public async Task A_denial_ends_every_kind_of_call_without_a_retry(int status, KvErrorCode code)
    {
        _store.Before = _ => new FakeAnswer(status, []);
        using var client = Client(Trusting);

        KvError?[] errors =
        [
            (await client.PutAsync(Key, Value)).Error,
            (await client.HeadAsync(Key)).Error,
            (await client.GetManyAsync([Key]))[0].Error,
            (await client.CheckpointsOf(_store.Url).OpenCheckpointAsync()).Error,
            (await client.StrongBucket(StrongBuckets.Locks, _time).LockAsync("lock", new LockOptions())).Error,
            (await Should.ThrowAsync<AkkaKvException>(client.WatchAsync(new WatchQuery("b")).FirstAsync().AsTask())).Error,
        ];

        errors.ShouldAllBe(error => error!.Code == code && error.Outcome == KvOutcome.NotAttempted && !error.Retryable);
        client.Retries.ShouldBe(0);
    }

    [Fact]
    public async Task A_denial_after_an_unknown_outcome_is_indeterminate()
    {
        _store.Before = _ => _store.Node.Requests.Count == 1 ? FakeAnswer.Abort : Refusal;
        using var client = new AkkaKvClient(OptionsOf(Trusting) with { RetryIndeterminate = true }, _time, new Random(1));

        KvError error = (await client.PutAsync(Key, Value)).Error.ShouldNotBeNull();

        (error.Code, error.Outcome, client.Retries).ShouldBe((KvErrorCode.Unauthenticated, KvOutcome.Indeterminate, 1));
    }

    [Fact]
    public async Task A_denied_renewal_loses_the_lock_before_its_lease_ends()
    {
        var clock = new FakeTimeProvider();
        _store.Before = _ => _store.Node.Requests.Count == 1 ? FakeAnswer.Json(200, """{"succeeded":true,"steps":[{"version":7}]}""") : Refusal;
        using var client = Client(Trusting);
        var options = new LockOptions();
        await using HeldLock held = (await client.StrongBucket(StrongBuckets.Locks, clock).LockAsync("lock", options)).Value;

        clock.Advance(options.Lease / 3);

        await Should.ThrowAsync<OperationCanceledException>(new TaskCompletionSource().Task.WaitAsync(TimeSpan.FromMinutes(1), held.Lost));
        held.RenewalError.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.Unauthenticated);
    }

    private AkkaKvClientOptions OptionsOf(ClientSecurityOptions security, params Uri[] endpoints) =>
        new() { Endpoints = [.. endpoints.DefaultIfEmpty(_store.Url)], Security = security };

    private AkkaKvClient Client(ClientSecurityOptions security, params Uri[] endpoints) => new(OptionsOf(security, endpoints), _time, new Random(1));
}
