using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using System.Threading.Channels;
using AkkaKv.Api.Pbm;
using AkkaKv.Api.Security;
using AkkaKv.Architecture.Tests;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Pbm;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Tests.Shared;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Node.Tests.Pbm;

/// <summary>A command host with real logins, a fake node and no actor system.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CommandHostTests : IDisposable
{
    private const int Seeds = 2000;

    private static readonly PbmRequest Ring = new("akkakv ring", User: "admin", Secret: TestAccess.Password);

    private static readonly string[] Parts =
    [
        "", "null", "true", "-1", "1e999", "[", "{", "{}", "[]", "\"", ",", ":", "\\", "\\ud800", "\\u0000", "\u00ff", "\0", "\r", "/**/",
        "command", "options", "secret", "user", "akv_", new('9', 5000), new('[', 5000),
    ];

    private readonly int _port = FreePorts.TakeRow(1);
    private readonly PauseClock _clock = new();
    private readonly List<CommandClient> _clients = [];

    public void Dispose() => _clients.ForEach(client => client.Dispose());

    [Fact]
    public async Task Each_command_serves_only_the_users_with_its_permission()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using CommandHost host = Start(test, new NodeTls(test.Certificates, test.Events.Enqueue, test.Clock));
        await test.SetUserAsync("ann");
        Caller[] strangers =
        [
            new(), new("admin", "a-wrong-password"), new(Secret: await test.ExpiredTokenAsync("admin")),
            new(Certificate: await test.RevokedCertificateAsync("admin")), new(Certificate: test.ForeignCertificate("admin")),
        ];
        Caller[] ann =
            [new("ann", TestAccess.Password), new(Secret: await test.TokenAsync("ann")), new(Certificate: test.Certificate("ann"))];
        var rows = new List<string>();
        foreach (PbmVerb verb in PbmVerb.All)
        {
            IEnumerable<Permissions> others = Enum.GetValues<Permissions>().Skip(1).Except([verb.Needs]);
            await test.SetUserAsync("ann", [.. others.Select(other => $"{new Grant(other)}")]);
            string refused = await CellsAsync(test, verb, [.. strangers, ann[0]]);
            refused.ShouldNotContain("served", customMessage: $"{verb.Name} must need a permission");
            await test.SetUserAsync("ann", $"{new Grant(verb.Needs)}");
            rows.Add($"| `pbm {verb.Name}` | {new Grant(verb.Needs)} | {refused} | {await CellsAsync(test, verb, ann)} |");
        }

        rows.SequenceEqual(SourceTree.Lines("tests/Permissions/akka.md").Where(line => line.StartsWith("| `pbm", StringComparison.Ordinal)))
            .ShouldBeTrue($"Review these rows, and put them into the page:\n{string.Join('\n', rows)}");
    }

    [Fact]
    public async Task Changed_requests_without_valid_credentials_are_refused()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using CommandHost host = Start(test);
        string[] corpus =
        [
            """{"command":"cluster show"}""",
            """{"command":"cluster leave","options":{"address":"a","timeout":"1s"},"user":"admin","secret":"wrong","confirm":"yes"}""",
            $$"""{"command":"akkakv where","options":{"key":"k"},"secret":"{{(await test.TokenAsync("admin"))[..^2]}}"}""",
        ];
        var ends = new HashSet<PbmEnd?>();
        for (int seed = 0; seed < Seeds; seed++)
        {
            string line = Change(new Random(seed), corpus[seed % corpus.Length]);

            // Otherwise the limit of guesses would refuse most passwords unread.
            test.Clock.Advance(TimeSpan.FromSeconds(5));
            using CommandClient client = await ConnectAsync();
            await client.SendAsync(Encoding.Latin1.GetBytes(line + "\n"));
            PbmResponse response = await client.ReadEndAsync();

            (response.End is PbmEnd.Invalid or PbmEnd.Denied).ShouldBeTrue($"seed {seed}: {response} for {line}");
            ends.Add(response.End);
        }

        ends.Count.ShouldBe(2);
    }

    [Fact]
    public async Task A_flood_is_slowed_and_does_not_displace_a_login()
    {
        using var checking = new SemaphoreSlim(0);
        using var proceed = new SemaphoreSlim(0);
        int evictions = 0;
        using TestAccess test = await TestAccess.StartAsync(options => options with { Audit = HoldLogin });
        await using CommandHost host = Start(test);
        CommandClient login = await ConnectAsync();
        await login.SendAsync(Ring with { Secret = "a-wrong-password" });
        (await checking.WaitAsync(Waiting.Max)).ShouldBeTrue();

        while (_clients.Count < 2 * CommandHost.PendingMax)
        {
            await ConnectAsync();
            if (_clients.Count > CommandHost.PendingMax)
                await _clock.EndPauseAsync();
        }

        proceed.Release();
        (await login.ReadEndAsync()).End.ShouldBe(PbmEnd.Denied);
        await Should.ThrowAsync<IOException>(_clients[1].ReadEndAsync());
        evictions.ShouldBe(CommandHost.PendingMax);
        CommandClient next = await ConnectAsync();
        await next.SendAsync(Ring);
        (await next.ReadEndAsync()).End.ShouldBe(PbmEnd.Ok);

        // The audit is the last step of a refused login.
        void HoldLogin(AuditEvent entry)
        {
            if (entry.Action == "connection")
                Interlocked.Increment(ref evictions);
            if (entry.Action != "login as admin")
                return;
            checking.Release();
            proceed.Wait(Waiting.Max);
        }
    }

    [Fact]
    public async Task Only_a_handshake_without_a_request_delays_the_next_connection()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using CommandHost host = Start(test, new NodeTls(test.Certificates, test.Events.Enqueue, test.Clock));
        CommandClient plain = await ConnectAsync();
        await plain.SendAsync(Ring);
        await plain.WaitUntilClosedAsync();
        CommandClient stranger = await ConnectAsync();
        await stranger.SecureAsync(test.Certificates.ChainPolicy(), certificate: null);
        await stranger.SendAsync("?\n"u8.ToArray());
        await stranger.WaitUntilClosedAsync();

        Task<CommandClient> connecting = ConnectAsync();
        await _clock.EndPauseAsync();

        CommandClient next = await connecting;
        await next.SecureAsync(test.Certificates.ChainPolicy(), certificate: null);
        await next.SendAsync(Ring);
        (await next.ReadEndAsync()).End.ShouldBe(PbmEnd.Ok);
        await next.WaitUntilClosedAsync();
        await ConnectAsync();
    }

    [Fact]
    public async Task An_unfinished_request_has_a_deadline()
    {
        using TestAccess test = await TestAccess.StartAsync();
        await using CommandHost host = Start(test);
        CommandClient client = await ConnectAsync();
        await client.SendAsync("{"u8.ToArray());

        _clock.Advance(TimeSpan.FromSeconds(30));

        await Should.ThrowAsync<IOException>(client.ReadEndAsync());
    }

    // A change replaces or repeats a separator, or a text with or without its quotes.
    private static string Change(Random random, string text)
    {
        string[] tokens = Regex.Split(text, random.Next(2) == 0 ? "([{}:,])" : "(\")");
        for (int changes = random.Next(1, 3); changes > 0; changes--)
        {
            int at = random.Next(tokens.Length);
            tokens[at] = random.Next(4) == 0 ? tokens[at] + tokens[at] : Parts[random.Next(Parts.Length)];
        }

        return string.Concat(tokens);
    }

    private CommandHost Start(TestAccess test, NodeTls? tls = null)
    {
        var node = new FakeAkkaKv { Access = test.Access };
        var target = new CommandTarget(node, tls, () => throw new CommandException(PbmEnd.NotFound, "No system."), _clock)
        {
            Backups = () => [],
            Loops = () => [],
        };
        return CommandHost.Start(_port, target, _ => { }).ShouldNotBeNull();
    }

    private async Task<CommandClient> ConnectAsync()
    {
        _clients.Add(new CommandClient(_port));
        await _clients[^1].ReadGreetingAsync();
        return _clients[^1];
    }

    private async Task<string> CellsAsync(TestAccess test, PbmVerb verb, Caller[] callers)
    {
        var options = verb.Options.Where(option => option.IsRequired).ToDictionary(option => option.Name, _ => "1");
        var cells = new List<string>();
        foreach (Caller caller in callers)
        {
            test.Events.Clear();
            using CommandClient client = await ConnectAsync();
            await client.SecureAsync(test.Certificates.ChainPolicy(), caller.Certificate);
            await client.SendAsync(new PbmRequest(verb.Name, options, caller.User, caller.Secret));
            PbmResponse response = await client.ReadEndAsync();
            (response.End is PbmEnd.Invalid or PbmEnd.Indeterminate).ShouldBeFalse($"{verb.Name}: {response}");
            test.Events.Count(entry => entry.IsRefusal).ShouldBe(response.End == PbmEnd.Denied ? 1 : 0, $"the audit of {verb.Name}");
            cells.Add(response.End == PbmEnd.Denied ? "denied" : "served");
        }

        return string.Join(" | ", cells);
    }

    private sealed record Caller(string? User = null, string? Secret = null, X509Certificate2? Certificate = null);

    private sealed class PauseClock : FakeTimeProvider
    {
        private readonly Channel<TimeSpan> _pauses = Channel.CreateUnbounded<TimeSpan>();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = base.CreateTimer(callback, state, dueTime, period);
            if (dueTime == CommandHost.FloodPause)
                _pauses.Writer.TryWrite(dueTime);
            return timer;
        }

        public async Task EndPauseAsync() => Advance(await _pauses.Reader.ReadAsync().AsTask().WaitAsync(Waiting.Max));
    }
}
