using System.Text;
using AkkaKv.Cli.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Access;

public sealed class AccessCommandTests : IDisposable
{
    private readonly AccessShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Theory]
    [InlineData("user set ann --role a --role b", """{"action":"set-user","name":"ann","roles":["a","b"]}""")]
    [InlineData("user set ann --no-roles", """{"action":"set-user","name":"ann","roles":[]}""")]
    [InlineData("user set ann --password --keep-old 1m", """{"action":"set-user","name":"ann","password":" a b ","validSeconds":60}""")]
    [InlineData("user remove ann", """{"action":"remove-user","name":"ann"}""")]
    [InlineData("role set shop read,write@carts ids", """{"action":"set-role","name":"shop","grants":["read,write@carts","ids"]}""")]
    [InlineData("role remove shop", """{"action":"remove-role","name":"shop"}""")]
    [InlineData("token create ann --ttl 1h", """{"action":"create-token","name":"ann","validSeconds":3600}""")]
    [InlineData("cert revoke 4a:0f", """{"action":"revoke-certificate","name":"4A0F"}""")]
    public async Task A_command_sends_its_change(string arguments, string body)
    {
        await _shell.RunAsync($"{arguments} {_shell.Cluster}", input: " a b \r\n");

        Encoding.UTF8.GetString(_shell.Last.Body).ShouldBe(body);
    }

    [Theory]
    [InlineData("one\rone\r", ExitCode.Ok)]
    [InlineData("one\rtwo\r", ExitCode.Usage)]
    public Task A_new_password_is_typed_twice(string keys, int code) => _shell.RunAsync($"user set ann --password {_shell.Cluster}", code, keys: keys);

    [Fact]
    public async Task A_file_is_revoked_by_its_serial_number_unless_it_is_an_authority()
    {
        await _shell.RunAsync($"cert revoke {_shell.Authority.ClientPath} {_shell.Cluster}");
        await _shell.RunAsync($"cert revoke {_shell.Authority.Files.AuthorityPath} {_shell.Cluster}", ExitCode.Usage);

        Encoding.UTF8.GetString(_shell.Last.Body).ShouldContain(_shell.Authority.ReadClientSerial());
    }

    [Fact]
    public async Task Every_command_sends_the_login_and_ends_when_it_is_refused()
    {
        await _shell.LoginAsync("right");
        _shell.Store.Before = _ => new FakeAnswer(401, []);
        string records = _shell.Work.Write("records.jsonl", """{"bucket":"b","key":"k","siblings":[{"value":""}]}""");
        string[] commands =
        [
            "get k", "put k v", "del k", "keys", "count", "watch", "lock l -- true", "export -", $"import {records}", $"load {records} --key key",
            $"backup create --to {_shell.Work.File("backups")}", "status", "hints", "repair", "tombstones", "cluster status", "cluster commit",
            "ring", "where k", "id next", "bench --connections 1", "user list",
        ];

        foreach (string command in commands)
            await _shell.RunAsync(command, ExitCode.AccessDenied);

        _shell.Store.Node.Requests.ShouldAllBe(request => request.Header("Authorization") == "Bearer right");
    }

    [Fact]
    public async Task A_load_ends_at_its_first_denial()
    {
        _shell.Store.Before = request => request.Path.EndsWith("/a", StringComparison.Ordinal) ? null : new FakeAnswer(403, []);
        string records = _shell.Work.Write("records.csv", "id\na\nb\nc\n");

        var run = await _shell.RunAsync($"load {records} --key id --concurrency 1 {_shell.Cluster}", ExitCode.LoadIncomplete);

        run.Error.ShouldContain("grants");
        (_shell.Store.KeyCount, _shell.Last.Path).ShouldBe((1, "/kv/default/b"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_export_without_the_ring_reads_from_all_owners_that_respond(bool allRespond)
    {
        await _shell.RunAsync($"put k v {_shell.Cluster}");
        _shell.Store.Before = request => request.Path switch
        {
            "/cluster/keys" => FakeAnswer.Json(200, """{"keys":[{"bucket":"default","keyBase64":"aw=="}],"isComplete":true,"missingOwners":[]}"""),
            not "/kv/default/k" => new FakeAnswer(403, []),
            _ => AsksAll(request) && !allRespond ? FakeAnswer.Problem(503, "not-enough-replicas", "not-attempted", retryable: false) : null,
        };

        (await _shell.RunAsync($"export - -b default --key-by-key {_shell.Cluster}")).Error.ShouldContain("exported 1 keys");

        AsksAll(_shell.Last).ShouldBe(allRespond);
    }

    [Theory]
    [InlineData("busy", "fewer owners (busy)", true)]
    [InlineData("quorum-not-reached", "fewer owners (quorum-not-reached)", true)]
    [InlineData("not-enough-replicas", "Unreachable: node-3", false)]
    public async Task Only_an_absent_owner_lowers_the_quorum_for_later_keys(string failure, string warning, bool asksAll)
    {
        await _shell.RunAsync($"put k v {_shell.Cluster}");
        await _shell.RunAsync($"put l v {_shell.Cluster}");
        // The last key is read after the first 16.
        var keys = Enumerable.Repeat("aw==", 16).Append("bA==").Select(key => $$"""{"bucket":"default","keyBase64":"{{key}}"}""");
        _shell.Store.Before = request => request.Path switch
        {
            "/cluster/keys" => FakeAnswer.Json(200, $$"""{"keys":[{{string.Join(',', keys)}}],"isComplete":true,"missingOwners":[]}"""),
            "/kv/default/k" when AsksAll(request) => FakeAnswer.Problem(503, failure, "not-attempted", retryable: false),
            "/kv/default/k" or "/kv/default/l" => null,
            _ => new FakeAnswer(403, []),
        };

        (await _shell.RunAsync($"export - -b default --key-by-key {_shell.Cluster}")).Error.ShouldContain(warning);

        (_shell.Last.Path, AsksAll(_shell.Last)).ShouldBe(("/kv/default/l", asksAll));
    }

    [Fact]
    public async Task A_benchmark_checks_the_certificate_and_reads_values_of_several_TLS_records()
    {
        const string Bench = "bench --connections 2 --keys 4 --operations 20 --warmup 1ms --value-size 16384 -o json";
        (await _shell.RunAsync($"{Bench} -e {_shell.Store.Url}", ExitCode.Unavailable)).Error.ShouldContain("TLS handshake");
        await _shell.LoginAsync("sesame");

        (await _shell.RunAsync(Bench)).Out.ShouldNotContain("sesame");
    }

    private static bool AsksAll(FakeRequest request) => request.Query.Contains("r=3", StringComparison.Ordinal);
}
