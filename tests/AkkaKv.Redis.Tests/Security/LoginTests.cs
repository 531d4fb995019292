using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Redis.Tests.Security;

public sealed class LoginTests : SecurityTest
{
    [Fact]
    public async Task A_password_a_token_and_a_certificate_log_in_and_RESET_logs_out()
    {
        string token = await Users.TokenAsync("shop");
        using X509Certificate2 certificate = Users.Certificate("shop");

        (await Node.AskAsync($"auth {token};acl whoami;reset;get a")).ShouldBe("+OK $4 shop +RESET -NOAUTH Authentication required.");
        (await Node.AskAsync($"hello 3 {AsShop} setname me;client info")).ShouldMatch("^%7 .* name=me .* user=shop resp=3");
        (await Node.AskAsync($"{AsShop};hello 3 auth admin wrong;client info")).ShouldMatch("-WRONGPASS .* user=shop resp=2");
        (await Node.AskAsync($"{AsAdmin};acl whoami;reset;acl whoami", certificate: certificate)).ShouldBe("+OK $5 admin +RESET $4 shop");
        (await Node.AskAsync($"set a 0 0 {token.Length};{token};get a", isMemcached: true)).ShouldBe("STORED END");
        (await Node.AskAsync("get a;get b", isMemcached: true, certificate)).ShouldStartWith("END CLIENT_ERROR permission denied");
    }

    [Fact]
    public async Task A_refused_certificate_is_explained_and_a_password_still_works()
    {
        using X509Certificate2 revoked = await Users.RevokedCertificateAsync("admin");

        (await Node.AskAsync($"ping;{AsShop};ping;reset;ping", certificate: revoked))
            .ShouldMatch(@"^-NOAUTH .*revoked.* \+PONG \+RESET -NOAUTH");
    }

    [Theory]
    [InlineData(AsShop, true)]
    [InlineData("auth shop wrong", false)]
    public async Task Only_a_login_lifts_the_limits_of_an_unauthenticated_connection(string login, bool isLifted)
    {
        await using TestConnection connection = Node.Connect();
        await connection.FinishAsync(login);
        connection.Place.IsAuthenticated.ShouldBe(isLifted);
    }

    [Fact]
    public async Task Connections_end_with_their_credentials()
    {
        string token = await Users.TokenAsync("shop", validSeconds: 60);
        await using TestConnection active = Node.Connect(), subscriber = Node.Connect(), reset = Node.Connect(), renewed = Node.Connect();
        await using TestConnection memcached = Node.Connect(isMemcached: true);
        await active.AskAsync($"auth {token}");
        await subscriber.AskAsync($"auth {token};subscribe a");
        await renewed.AskAsync($"auth {token};{AsShop}");
        await Task.WhenAll(reset.SendAsync($"auth {token};reset"), reset.ReadAsync(until: "RESET"));
        await Task.WhenAll(memcached.SendAsync(LoginOf("shop", isMemcached: true, token)), memcached.ReadAsync(until: "STORED"));

        Users.Clock.Advance(TimeSpan.FromSeconds(60));

        await Task.WhenAll(active.SendAsync("get a"), memcached.SendAsync("get a"));
        (await active.ReadAsync()).ShouldStartWith("-NOAUTH The credentials of this connection have expired");
        (await memcached.ReadAsync()).ShouldStartWith("CLIENT_ERROR unauthenticated. The credentials");
        Node.PassSecond();
        (subscriber.IsAborted, reset.IsAborted, renewed.IsAborted).ShouldBe((true, true, false));
        await Users.ChangeAsync(new(AccessAction.RemoveUser, "shop"));
        Node.PassSecond();
        renewed.IsAborted.ShouldBeTrue();
    }

    [Theory]
    [InlineData(false, "*3;$3;set;$1;a;$500000", "+OK +OK")]
    [InlineData(true, "set a 0 0 500000", "STORED STORED")]
    public async Task A_large_command_may_follow_a_login_in_its_pipeline(bool isMemcached, string head, string expected)
    {
        string large = $"{head};{new string('x', 500_000)}";

        (await Node.AskAsync($"{LoginOf("admin", isMemcached)};{large}", isMemcached)).ShouldBe(expected);

        // A client that used the budget would now get BUSY.
        Node.Gate.TryReserve(Node.Gate.Limits.RequestBytesInFlightMax, bodyBytes: 1).ShouldBeTrue();
        (await Node.AskAsync($"{LoginOf("admin", isMemcached)};{large}", isMemcached)).ShouldContain("BUSY");
        (await Node.AskAsync($"{LoginOf("admin", isMemcached, "wrong")};{large}", isMemcached)).ShouldEndWith("Log in first.");
    }

    [Theory]
    [InlineData(false, "*11", 1, "unauthenticated multibulk length")]
    [InlineData(false, "*1;$4097", 1, "unauthenticated bulk length")]
    [InlineData(false, "x", 4097, "too big inline request")]
    [InlineData(false, "x ", 11, "too big inline request")]
    [InlineData(false, "ping;", 33, "ends after 32 commands")]
    [InlineData(true, "set a 0 0 4097", 1, "Log in first")]
    [InlineData(true, "x", 4097, "Log in first")]
    [InlineData(true, "x ", 11, "Log in first")]
    [InlineData(true, "mn;", 33, "ends after 32 commands")]
    public async Task Too_much_input_before_a_login_ends_the_connection(bool isMemcached, string piece, int times, string error)
    {
        string input = string.Concat(Enumerable.Repeat(piece, times));
        await using TestConnection connection = Node.Connect(isMemcached);
        await connection.SendAsync(input);

        (await connection.ReadAsync()).ShouldContain(error);
        Users.Events.ShouldContain(one => one.IsRefusal && one.Action == "connection");
        (await Node.AskAsync($"{LoginOf("shop", isMemcached)};{input}", isMemcached)).ShouldNotContain(error);
    }

    [Theory]
    [InlineData("POST / HTTP/1.1", false)]
    [InlineData("DEL /a HTTP/1.1", false)]
    [InlineData("get /a HTTP/1.1", false)]
    [InlineData("other / HTTP/1.1", false)]
    [InlineData("OPTIONS * HTTP/1.1;Host: localhost", false)]
    [InlineData("other / text", true)]
    public async Task A_request_of_a_browser_runs_no_command_on_a_node_without_authentication(string head, bool runs)
    {
        foreach (bool isMemcached in (bool[])[false, true])
        {
            TestNode node = OpenWithoutLogins();
            Store.Calls.Clear();

            await node.AskAsync($"{head};;get a", isMemcached);

            Store.Calls.IsEmpty.ShouldBe(!runs);
        }
    }

    [Fact]
    public async Task A_node_that_requires_no_login_accepts_no_password()
    {
        using TestAccess open = await TestAccess.StartAsync(options => options with { RequiresLogin = false });

        (await new TestNode(Store).Open(open.Access).AskAsync($"set a 1;acl whoami;{AsAdmin}")).ShouldStartWith("+OK $7 default -ERR AUTH <password>");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task No_mutated_input_reaches_the_store_before_a_login(bool isMemcached)
    {
        string[] commands =
            [.. (isMemcached ? Sample.Memcached : Sample.Redis).Select(sample => sample.Lines).Order(StringComparer.Ordinal)];
        string[] logins =
            [LoginOf("admin", isMemcached, "wrong"), LoginOf("", isMemcached, "akv_1_2"), "hello 3 auth admin x", "reset", "multi"];
        for (int seed = 0; seed < 1500; seed++)
        {
            var random = new Random(seed);
            char[] input = [.. string.Join(';', Enumerable.Range(0, random.Next(1, 7))
                .Select(_ => random.GetItems(random.Next(3) == 0 ? logins : commands, 1)[0])
                .Select(line => isMemcached || random.Next(2) == 0 ? line : ArrayOf(line.Trim().Split(' '))))];
            for (int changes = random.Next(4); changes > 0; changes--)
                input[random.Next(input.Length)] = random.GetItems<char>("\r\n\0\u00ff\u0080 *$-09\"|", 1)[0];

            await Should.NotThrowAsync(() => Node.AskAsync(new string(input), isMemcached), $"seed {seed}");
            (Store.Calls.Count, Node.Gate.Bytes, Node.Gate.Responses.Bytes).ShouldBe((0, 0, 0), $"seed {seed}");
            Users.Clock.Advance(TimeSpan.FromMinutes(1));
        }

        await Node.AskAsync($"{LoginOf("admin", isMemcached)};get a", isMemcached);
        Store.Calls.ShouldNotBeEmpty();

        static string ArrayOf(string[] parts) => $"*{parts.Length}{string.Concat(parts.Select(part => $";${part.Length};{part}"))}";
    }
}
