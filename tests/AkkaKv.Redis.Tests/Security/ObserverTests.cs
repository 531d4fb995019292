using AkkaKv.Api;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>MONITOR and CLIENT TRACKING show a user only what it may read.</summary>
public sealed class ObserverTests : SecurityTest
{
    [Fact]
    public async Task A_monitor_sees_no_secret_and_only_the_arguments_of_keys_that_it_may_read()
    {
        await Users.SetUserAsync("watcher", "operator", "read@db0/a");
        await using TestConnection monitor = Node.Connect();
        await monitor.AskAsync($"{LoginOf("watcher", isMemcached: false)};monitor");

        await Node.AskAsync($"{AsAdmin};hello 2 {AsAdmin};misplaced;set a1 \"x\\r\\n\\xff\";set b1 hidden;mget a1 b1;echo hidden;get a-last");

        string lines = await monitor.ReadAsync(until: "a-last");
        lines.ShouldMatch(@"\+\d+\.\d{6} \[0 \] ""auth"" ""\(redacted\)"" .*""hello"" ""\(redacted\)"" .*""set"" ""a1"" ""x\\r\\n\\xff"" .*""set"" ""\(redacted\)""");
        lines.ShouldNotMatch("admin|misplaced|b1|hidden");
    }

    [Theory]
    [InlineData("client tracking on;get a1;get b1")]
    [InlineData("client tracking on;multi;get a1;exec")]
    [InlineData("client tracking on optin;client caching yes;get a1;get a2")]
    [InlineData("client tracking on optout;client caching no;get a2;get a1")]
    [InlineData("client tracking on bcast prefix a1 prefix b")]
    public async Task A_client_gets_the_invalidations_of_its_tracked_and_permitted_keys(string commands)
    {
        await using TestConnection client = Node.Connect();
        await client.AskAsync($"{AsShop};hello 3;{commands}");

        Node.Notify(EntryKey.FromText("db0", "b1"), EntryKey.FromText("db0", "a2"), EntryKey.FromText("db0", "a1"));

        (await client.ReadAsync(until: "a1")).ShouldBe(">2 $10 invalidate *1 $2 a1");
    }

    [Fact]
    public async Task Invalidations_are_redirected_only_to_a_connection_of_the_same_user()
    {
        await using TestConnection listener = Node.Connect(), client = Node.Connect();
        string id = (await listener.AskAsync($"{AsShop};client id")).Split(':')[1];
        await listener.AskAsync("subscribe __redis__:invalidate");
        (await Node.AskAsync($"{AsAdmin};client tracking on redirect {id}")).ShouldContain("does not exist");

        await client.AskAsync($"{AsShop};client tracking on redirect {id};get a1;set a1 1");

        (await listener.ReadAsync(until: "a1")).ShouldBe("*3 $7 message $20 __redis__:invalidate *1 $2 a1");
    }
}
