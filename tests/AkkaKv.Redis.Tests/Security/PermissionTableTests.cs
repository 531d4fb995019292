using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using AkkaKv.Api.Security;
using AkkaKv.Architecture.Tests;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Commands;
using AkkaKv.Redis.Memcached;

namespace AkkaKv.Redis.Tests.Security;

public sealed partial class PermissionTableTests : SecurityTest
{
    private const string RewriteVariable = "AKKAKV_REWRITE_PERMISSIONS";
    private const string Runs = "runs";

    private const string Introduction = $"""
        # Permissions of Redis and memcached commands

        `PermissionTableTests` sends every command with each kind of credentials, and compares the results with this page.
        With `{RewriteVariable}=1` it writes the page. [redis.md](../../docs/using/redis.md#logins-and-permissions) explains the rules.

        The first key or channel of a command is `a`, and all others are `b`. The right user has only the listed grants. For each listed
        permission, another user lacks it on that key but has all other permissions. A refused command makes no call to the store,
        and is audited. AUTH is sent with a wrong password. Before a login, the `set` of memcached is a login.
        """;

    private const string Head = """
        | Commands | Grants | No login | Wrong password | Expired token | Revoked certificate | Other authority | Lacking one | Right user |
        |---|---|---|---|---|---|---|---|---|
        """;

    private static readonly string[] Refusals =
        ["NOAUTH", "WRONGPASS", "NOPERM", "unauthenticated", "authentication failure", "permission denied"];

    private readonly Dictionary<string, string> _usersByGrants = new(StringComparer.Ordinal);

    [Fact]
    public async Task Every_command_with_every_kind_of_credentials_does_what_the_page_says()
    {
        string path = Path.Combine(SourceTree.Root, "tests", "Permissions", "redis.md");
        string page = $"{Introduction}\n{await TableAsync("Redis", Sample.Redis)}{await TableAsync("memcached", Sample.Memcached)}";
        if (Environment.GetEnvironmentVariable(RewriteVariable) == "1")
            await File.WriteAllTextAsync(path, page);
        page.ShouldBe(await File.ReadAllTextAsync(path), $"{RewriteVariable}=1 writes the page");
    }

    [Fact]
    public void Every_command_has_a_rule_that_fits_its_keys_and_its_writes()
    {
        ILookup<string, AccessRule> rules =
            AccessRules.ByName.ToLookup(one => one.Key.Split('|')[0], one => one.Value, StringComparer.Ordinal);
        rules.Select(group => group.Key).ShouldBe(CommandTable.ByName.Keys, ignoreOrder: true);
        foreach ((string name, Command command) in CommandTable.ByName)
        {
            foreach (AccessRule rule in rules[name].Where(rule => rule.Scope != AccessScope.Script))
            {
                bool changes = ((rule.Needed | rule.OnOtherKeys) & (Permissions.Write | Permissions.Delete)) != Permissions.None;
                (rule.Scope == AccessScope.Keys, changes).ShouldBe((command.HasKeys, command.Writes || name is "publish" or "spublish"), name);
            }
        }
    }

    // These are the cases of switches, so each word of the source is tried on a node without authentication.
    [Fact]
    public async Task Every_subcommand_and_every_command_of_memcached_has_a_rule()
    {
        TestNode open = OpenWithoutLogins();
        foreach (string container in AccessRules.Containers)
        {
            foreach (string word in LiteralsBeside(container).Where(word => !AccessRules.ByName.ContainsKey($"{container}|{word}")))
                (await open.AskAsync(Attempts($"{container} {word}"))).Split("wrong number of arguments").Length.ShouldBe(6, word);
        }

        foreach (string word in LiteralsBeside("flush_all").Where(word => !MemcachedAccess.Rules.ContainsKey(word)))
            (await open.AskAsync(Attempts(word), isMemcached: true)).ShouldBe("ERROR ERROR ERROR ERROR ERROR", word);

        static string Attempts(string name) => $"{name};{name} on;{name} 1;{name} 1 1;{name} 1 1 1";
    }

    private static string[] LiteralsBeside(string command)
    {
        string[] literals = [.. SourceTree.CSharpFiles("src/node/AkkaKv.Redis").Concat(SourceTree.CSharpFiles("src/engine/AkkaKv.Core/Commands"))
            .Select(file => Literal().Matches(string.Join('\n', SourceTree.Lines(file))).Select(match => match.Value.Trim('"')))
            .Where(all => all.Contains(command, StringComparer.Ordinal)).SelectMany(all => all).Distinct(StringComparer.Ordinal)];
        literals.ShouldNotBeEmpty();
        return literals;
    }

    [GeneratedRegex("\"[a-z_-]+\"", RegexOptions.None, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Literal();

    private static IEnumerable<Grant[]> GrantsLackingOne(Sample sample) =>
        from grant in sample.Grants
        from lacking in Enum.GetValues<Permissions>()
        where lacking != Permissions.None && grant.Permissions.HasFlag(lacking)
        let elsewhere = sample.Rule.Scope switch
        {
            AccessScope.Node => [],
            AccessScope.SomeKeys => [new Grant(lacking, "db1")],
            AccessScope.AllDatabases => [new Grant(lacking, "db0")],
            _ => new Grant[] { new(lacking, "db1"), new(lacking, sample.Bucket, grant.Prefix == "a" ? "b" : "a") },
        }
        select elsewhere.Append(new Grant(Grant.All.Permissions & ~lacking)).ToArray();

    private async Task<string> TableAsync(string title, IEnumerable<Sample> samples)
    {
        using X509Certificate2 revoked = await Users.RevokedCertificateAsync("admin"), foreign = Users.ForeignCertificate("admin");
        string expired = await Users.ExpiredTokenAsync("admin");
        var rows = new List<(string Name, string Cells)>();
        foreach (Sample sample in samples.OrderBy(sample => sample.Name, StringComparer.Ordinal))
        {
            var lacking = new SortedSet<string>(StringComparer.Ordinal);
            foreach (Grant[] grants in GrantsLackingOne(sample))
                lacking.Add(await ResultWithAsync(sample, grants));
            rows.Add((sample.Name, string.Join(
                " | ",
                sample.Grants is [] ? "none" : string.Join(' ', sample.Grants.Select(grant => $"`{grant}`")),
                await ResultAsync(sample),
                await ResultAsync(sample, LoginOf("admin", sample.IsMemcached, "a-wrong-password")),
                await ResultAsync(sample, LoginOf("admin", sample.IsMemcached, expired)),
                await ResultAsync(sample, certificate: revoked),
                await ResultAsync(sample, certificate: foreign),
                string.Join(", ", lacking.DefaultIfEmpty("-")),
                await ResultWithAsync(sample, sample.Grants))));
        }

        return $"\n## {title}\n\n{Head}\n" + string.Concat(rows.GroupBy(row => row.Cells, row => row.Name, StringComparer.Ordinal)
            .OrderBy(group => group.Key, StringComparer.Ordinal).Select(group => $"| {string.Join(", ", group)} | {group.Key} |\n"));
    }

    private async Task<string> ResultWithAsync(Sample sample, Grant[] grants)
    {
        string[] texts = [.. grants.Select(grant => grant.ToString()).DefaultIfEmpty("read@unused")];
        string key = string.Join(' ', texts);
        if (_usersByGrants.TryAdd(key, $"user-{_usersByGrants.Count}"))
            await Users.SetUserAsync(_usersByGrants[key], texts);
        return await ResultAsync(sample, LoginOf(_usersByGrants[key], sample.IsMemcached));
    }

    private async Task<string> ResultAsync(Sample sample, string? login = null, X509Certificate2? certificate = null)
    {
        // So many failures within a moment would be slowed.
        Users.Clock.Advance(TimeSpan.FromMinutes(1));
        TestNode node = new TestNode(Store).Open(Users.Access);
        await using TestConnection connection = node.Connect(sample.IsMemcached, certificate);
        if (login is not null)
        {
            await connection.SendAsync(login);
            (await connection.ReadAsync(until: " ")).ShouldMatch(@"^(\+OK|STORED|-WRONGPASS|CLIENT_ERROR authentication failure)");
        }

        Users.Events.Clear();
        Store.Calls.Clear();
        string reply = await connection.FinishAsync(sample.Lines);
        reply.ShouldNotMatch("^(ERROR|SERVER_ERROR|CLIENT_ERROR bad|-BUSY|-ERR (unknown|wrong number))", sample.Lines);
        string result = Array.Find(Refusals, refusal => reply.Contains(refusal, StringComparison.Ordinal)) ?? Runs;
        Users.Events.Any(one => one.IsRefusal && !one.Action.Contains("certificate", StringComparison.Ordinal))
            .ShouldBe(result != Runs, sample.Lines);
        if (result != Runs)
            Store.Calls.ShouldBeEmpty(sample.Lines);
        return result;
    }
}
