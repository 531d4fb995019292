using AkkaKv.Api;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Tests.Security;
using AkkaKv.Serving.Budget;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class SubscriptionTests : SecurityTest
{
    private const string SetEvents = "config set notify-keyspace-events";

    private TestNode Open => field ??= OpenWithoutLogins();

    [Fact]
    public async Task A_refused_command_subscribes_to_none_of_its_channels() =>
        (await Open.AskAsync($"subscribe a {new string('c', 2049)};publish a 1")).ShouldMatch("^-ERR a channel must .* :0$");

    [Fact]
    public async Task A_subscription_that_fails_midway_ends_its_connection()
    {
        IAkkaKvNode api = Store.ApiWith(new(StringComparer.Ordinal)
        {
            [nameof(IKeyWatcher.PollEventsAsync)] = _ => Spy.ResultOf(new ValueTask<KvResult<KeyEventPage>>(WatchErrors.NoLogs(["node-2"]))),
        });
        var node = new RedisNode(api, Store.Peers, new RequestGate(api), TimeProvider.System, clusterEndpoint: null);
        using var client = new RedisClient(1, node, new DefaultConnectionContext());
        client.Output.Abort();

        await ClientProtocol.Redis.DispatcherOf(client)([AkkaKv.Commands.Protocol.Request.Of("subscribe", [.. "a"u8], [.. "__keyspace@0__:a"u8])]);

        (client.Channels.Count, client.IsQuitting).ShouldBe((1, true));
    }

    [Theory]
    [InlineData($"{SetEvents} KEA")]
    [InlineData($"{SetEvents} Kh")]
    [InlineData($"{SetEvents} El")]
    [InlineData("subscribe __keyevent@0__:del __keyevent@0__:hset")]
    [InlineData("psubscribe __keyevent@*__:?push")]
    public async Task Events_that_never_come_are_refused(string command) =>
        (await Open.AskAsync($"{command};config get notify*")).ShouldMatch(@"^-ERR .*set, update, del.* \$5 g\$xKE$");

    [Fact]
    public async Task Evictions_are_refused_only_where_they_happen()
    {
        (await Store.Node.Buckets.ConfigureAsync("db1", new BucketSettings { EvictAboveBytes = 64 << 20 })).Error.ShouldBeNull();

        (await Open.AskAsync($"{SetEvents} Ee;subscribe __keyevent@0__:evicted")).ShouldMatch(@"^\+OK \*3 .* :1$");
        (await Open.AskAsync($"select 1;{SetEvents} Ee;subscribe __keyevent@1__:evicted;psubscribe __keyevent@*__:evicted"))
            .Split("-ERR").Length.ShouldBe(4);
    }

    [Theory]
    [InlineData("E$", "__keyevent@0__:set $1 k")]
    [InlineData("K$x", "__keyspace@0__:k $3 set")]
    public async Task The_setting_chooses_the_channels(string classes, string message)
    {
        await using TestConnection subscriber = Open.Connect();
        await subscriber.AskAsync($"{SetEvents} {classes};psubscribe __key*");

        Open.Notify(EntryKey.FromText("db0", "k"), EntryKey.FromText("db0", "last"));

        string[] messages = (await subscriber.ReadAsync(until: "last")).Split("*4 $8 pmessage ");
        messages.Length.ShouldBe(3);
        messages[1].TrimEnd().ShouldEndWith(message);
    }

    [Fact]
    public async Task The_setting_chooses_the_events()
    {
        var node = new RedisNode(Store.Node, Store.Peers, new RequestGate(Store.Node), TimeProvider.System, clusterEndpoint: null);

        await node.Events.SetAsync("Ex", "db0");

        "set update del expire persist expired".Split(' ').Where(name => node.Events.IsOn(name, KeyspaceEvents.ByEvent)).ShouldBe(["expired"]);
    }

    [Theory]
    [InlineData("psubscribe switch-master [-+]sdown +slave +sentinel [-+]odown +slave-reconf-done", ":6")]
    [InlineData("subscribe shop:__Booksleeve_MasterChanged", ":1")]
    public async Task Clients_need_no_grant_for_the_channels_of_a_failover(string command, string last) =>
        (await Node.AskAsync($"{AsShop};{command}")).ShouldEndWith(last);

    [Theory]
    [InlineData("client no-evict on", true)]
    [InlineData("client no-evict on;client no-evict off", false)]
    [InlineData("client no-evict on;reset", false)]
    public async Task A_client_can_keep_its_idle_connection_as_a_subscriber_does(string commands, bool isKept)
    {
        await using TestConnection connection = Open.Connect();

        await connection.FinishAsync(commands);

        connection.Place.IsBusy.ShouldBe(isKept);
    }
}
