using System.Globalization;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Security;

namespace AkkaKv.Cluster.Tests.Redis;

[Collection(nameof(SharedCluster))]
public sealed class MemcachedTests(ITestOutputHelper output, SharedCluster shared)
{
    private const string Tool = "/usr/share/memcached/scripts/memcached-tool";

    // Each capital letter is drawn from its choices, and a semicolon ends a line. Numbers keep their length, because memcached pads them.
    private static readonly string[] Forms = """
        get K, get K K K, gat T K K, touch K T Q, S K F T 3 Q;V, cas K F T 3 99999999 Q;V, delete K Q, delete K 0, incr n D Q, decr n D,
        set n 0 0 3;500, delete n, incr absent 1, set t 0 0 1;x;incr t 1, mg K G R, mg K s f v G, mg K q v, ms K 3 M R;V, ms K 3 q M;V,
        md K E R, md K q, ma n A v, ma n A, ma n A q v, mg B, get, unknown, verbosity 0
        """.Split(',', StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal)
    {
        ["K"] = ["a", "b", "c"],
        ["V"] = ["abc", "123", "x y"],
        ["S"] = ["set", "add", "replace", "append", "prepend"],
        ["F"] = ["0", "7", "4294967295"],
        ["T"] = ["0", "0", "1000", "100000", "-1", "1000000000"],
        ["Q"] = ["", "", "noreply"],
        ["D"] = ["1", "7", "0"],
        ["G"] = ["", "", "N1000", "R5000", "T1000", "T0", "u"],
        ["M"] = ["", "ME", "MA", "MP", "MR", "MS", "F5 T1000", "C99999999", "MR C99999999", "MA C99999999", "MX"],
        ["E"] = ["", "I", "I T1000", "C99999999"],
        ["A"] = ["", "MD", "M+ D3", "N0 J500", "T1000", "C99999999", "MX"],
        ["R"] = ["", "k", "Oabc"],
        ["B"] = ["YQ== b v", "a v v"],
    };

    private static ClusterShape Shape => RedisCluster.Listening(RedisCluster.MemcachedListen);

    // Other releases differ in details of the meta commands.
    [ToolFact("memcached -V | grep -F 1.6.18 && command -v memccapable")]
    public Task Replies_equal_those_of_memcached() => shared.RunAsync(output, async cluster =>
    {
        int port = FreePorts.Take(1)[0];
        await using var server = ChildProcess.Start(["memcached", "-u", Environment.UserName, "-l", "127.0.0.1", "-p", $"{port}", "-vv"], cluster.Work.Path);
        await server.WaitForTextAsync("server listening");
        using RawClient memcached = new(port), ours = new(cluster.Nodes[0].ClientPort(RedisCluster.MemcachedListen));
        const int seed = 1;
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        var differences = new List<string>();
        for (int round = 0; round < 500; round++)
        {
            string commands = string.Join(';', Enumerable.Range(0, 10).Select(_ => SameAsRedisTests.Draw(random, Forms, Choices)));
            (string expected, string found) = (Ask(memcached, commands), Ask(ours, commands));
            if (expected != found)
                differences.Add($"\n{commands}\n{found} instead of\n{expected}");
        }

        differences.Take(10).ShouldBeEmpty();
        (int exitCode, string text) = await ChildProcess.RunAsync(
            ["memccapable", "-t", "60", "-h", "127.0.0.1", "-p", $"{cluster.Nodes[1].ClientPort(RedisCluster.MemcachedListen)}"],
            cluster.Work.Path);
        exitCode.ShouldBe(0, text);
    });

    [ToolFact($"test -x {Tool}")]
    [Trait(Tier.Name, Tier.Full)]
    public Task The_tool_of_memcached_shows_the_stats_the_settings_and_the_items() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        using var client = new RawClient(cluster.Nodes[0].ClientPort());
        Ask(client, "set a%b 7 0 3;tea;set c 0 0 1;x;delete c;get a%b c").ShouldBe("STORED;STORED;DELETED;VALUE a%b 7 3;tea;END");

        (await ShowAsync("stats")).ShouldMatch(@"(?s) cmd_get +2\s.* cmd_set +2\s.* curr_items +1\s.* get_hits +1\s");
        (await ShowAsync("settings")).ShouldMatch($@"(?s) evictions +off\s.* tcpport +{cluster.Nodes[0].ClientPort()}\s");
        (await ShowAsync("display")).ShouldContain("Item_Size");
        (await ShowAsync("sizes")).ShouldContain("Count");
        (await ShowAsync("dump")).ShouldMatch(@"add a%b 7 0 3\s+tea");

        async Task<string> ShowAsync(string mode)
        {
            (int exitCode, string text) = await ChildProcess.RunAsync([Tool, $"127.0.0.1:{cluster.Nodes[0].ClientPort()}", mode], cluster.Work.Path);
            exitCode.ShouldBe(0, text);
            return text;
        }
    });

    [ToolFact("php -m | grep -x memcached")]
    public Task PHP_keeps_its_sessions_with_its_defaults() => RunClientAsync("php", "Redis/Scripts/sessions.php");

    [ToolFact("ruby -e 'require \"dalli\"'")]
    public Task Dalli_works_with_its_defaults() => RunClientAsync("ruby", "Redis/Scripts/dalli_client.rb");

    [ToolFact("ruby -e 'require \"dalli\"'")]
    [Trait(Tier.Name, Tier.Full)]
    public Task Dalli_logs_in_by_SASL() => ProcessCluster.RunAsync(output, Shape.Secured(), async cluster =>
    {
        const string password = "the-password-of-shop";
        await cluster.ChangeAccessAsync(new { action = "set-role", name = "pages", grants = new[] { "read,write,delete@memcached/dalli:" } });
        await cluster.ChangeAccessAsync(new { action = "set-user", name = "shop", password, roles = new[] { "pages" } });

        (int exitCode, string text) = await ChildProcess.RunAsync(
            ["ruby", "Redis/Scripts/dalli_client.rb", $"{cluster.Nodes[0].ClientPort()}", "shop", password, cluster.Certificates().AuthorityPath],
            AppContext.BaseDirectory);
        exitCode.ShouldBe(0, text);
    });

    [ToolFact("/usr/bin/python3 -c 'import pylibmc'")]
    public Task Pylibmc_finds_its_items_among_thousands_of_keys() => RunClientAsync("/usr/bin/python3", "Redis/Scripts/many_items.py");

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Compare_and_swap_through_different_nodes_loses_no_update() => ProcessCluster.RunAsync(output, Shape, cluster =>
        cluster.AcrossKillAsync(async key =>
        {
            using RawClient first = new(cluster.Nodes[0].ClientPort()), second = new(cluster.Nodes[1].ClientPort());
            Ask(first, $"set {key} 5 0 3;100").ShouldBe("STORED");
            await Task.WhenAll(Task.Run(() => AddFifty(first, key)), Task.Run(() => AddFifty(second, key)));
            Ask(second, $"get {key}").ShouldBe($"VALUE {key} 5 3;200;END");
            (await cluster.Nodes[0].Http.GetAsync(KvHttp.PathOf("memcached", key))).Texts.ShouldBe(["200"]);

            Ask(first, $"gats 0 {key}").ShouldMatch($@"^VALUE {key} 5 3 \d+;200;END$");
            Ask(first, $"me {key};me absent").ShouldMatch($"^ME {key} exp=-1 .*;EN$");

            string version = Ask(first, $"mg {key} c")["HD c".Length..];
            Ask(first, $"md {key};ms {key} 3;200;ms {key} 1 C{version};x").ShouldBe("HD;HD;EX");
            Ask(first, $"ms {key} 1 I C{version};x;mg {key};mg {key}").ShouldBe("HD;HD X W;HD Z X");
            Ask(second, $"mg {key} v").ShouldBe("VA 1 Z X;x");

            string large = new('x', (2 << 20) + 1);
            Ask(first, $"set {key} 0 0 {large.Length};{large}").ShouldBe("SERVER_ERROR object too large for cache");
            Ask(first, $"set {key} 0 0 {large.Length} noreply;{large};stats").ShouldMatch("^STAT .*akkakv_noreply_errors [1-3];END$");

            Ask(first, $"flush_all 60;mg {key} v").ShouldMatch("^CLIENT_ERROR flush_all takes no delay .*;x$");
            (Ask(first, "flush_all"), Ask(second, $"get {key}")).ShouldBe(("OK", "END"));
        }));

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_get_of_many_keys_without_a_quorum_has_one_error() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        using var client = new RawClient(cluster.Nodes[0].ClientPort());
        string get = "get " + string.Join(' ', Enumerable.Range(0, 2000));
        Ask(client, $"set 1999 0 0 1;x;{get}").ShouldBe("STORED;VALUE 1999 0 1;x;END");
        await Task.WhenAll(cluster.Nodes.Skip(1).Select(node => node.KillAsync()));
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 1);

        client.Send(get, "mn");
        client.ReadLine().ShouldStartWith("SERVER_ERROR TRYAGAIN ");
        client.ReadLine().ShouldBe("MN");
    });

    private Task RunClientAsync(params string[] command) => shared.RunAsync(output, async cluster =>
    {
        (int exitCode, string text) = await ChildProcess.RunAsync(
            [.. command, $"{cluster.Nodes[0].ClientPort(RedisCluster.MemcachedListen)}"], AppContext.BaseDirectory);
        exitCode.ShouldBe(0, text);
    });

    private static void AddFifty(RawClient client, string key)
    {
        for (int added = 0; added < 50;)
        {
            string[] read = Ask(client, $"gets {key}").Split(' ', ';');
            string reply = Ask(client, $"cas {key} 5 0 3 {read[4]};{int.Parse(read[5], CultureInfo.InvariantCulture) + 1}");
            reply.ShouldBeOneOf("STORED", "EXISTS");
            added += reply == "STORED" ? 1 : 0;
        }
    }

    private static string Ask(RawClient client, string lines)
    {
        client.Send([.. lines.Split(';'), "mn"]);
        var reply = new List<string>();
        while (client.ReadLine() is not "MN" and var line)
            reply.Add(line.TrimEnd());
        return string.Join(';', reply);
    }
}
