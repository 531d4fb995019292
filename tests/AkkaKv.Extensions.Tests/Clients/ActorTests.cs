using System.Threading.Channels;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Streams;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Node.Gateway;

namespace AkkaKv.Extensions.Tests.Clients;

[Collection(nameof(ClusterFixture))]
public sealed class ActorTests(ClusterFixture cluster) : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);

    private readonly string _name = ClusterFixture.NewName();
    private readonly IAkkaKvClient _client = cluster.InMemory.Client;
    private readonly Inbox _actor = Inbox.Create(cluster.Outside);

    private readonly IActorRef _gateway =
        cluster.Outside.ActorOf(Props.Create<AkkaKvGateway>(cluster.InMemory.Nodes[0].Api, "test", new ClusterMember("node-1")));

    public void Dispose() => _actor.Dispose();

    [Fact]
    public async Task Responses_and_refusals_carry_the_key_and_the_correlation_id()
    {
        var put = new KvPut(_name, "a", new byte[1]) { CorrelationId = "1" };
        var get = new KvGet("no bucket", "b") { CorrelationId = "2" };

        KvWriteResponse written = await TellAsync<KvWriteResponse>(put);
        KvGetResponse refused = await TellAsync<KvGetResponse>(get);

        (written.Key == put.Key, written.CorrelationId, written.Error is null).ShouldBe((true, "1", true));
        (refused.Key == get.Key, refused.CorrelationId, refused.Error is null).ShouldBe((true, "2", false));
        (await TellAsync<KvIdsResponse>(new KvNextIds(IdScheme.UuidV4) { CorrelationId = "3" })).CorrelationId.ShouldBe("3");
    }

    [Fact]
    public async Task A_subscriber_receives_each_write_of_its_keys_once_until_it_unsubscribes()
    {
        KvSubscribe prefix = KvSubscribe.ToPrefix(_name, "a") with { CorrelationId = "prefix" };
        foreach (KvSubscribe subscribe in new[] { prefix, prefix, KvSubscribe.ToKey(_name, "b") with { CorrelationId = "key" } })
            (await TellAsync<KvChanged>(subscribe)).Event.Kind.ShouldBe(KeyEventKind.Progress);

        (await ChangeAfterAsync("b1", "a1")).ShouldBe("prefix a1");
        (await TellAsync<KvUnsubscribed>(new KvUnsubscribe(prefix.Query))).Error.ShouldBeNull();
        (await ChangeAfterAsync("a2", "b")).ShouldBe("key b");
    }

    [Fact]
    public async Task A_subscription_that_cannot_work_ends_with_its_cause()
    {
        (await TellAsync<KvUnsubscribed>(KvSubscribe.ToKey("a b", "k"))).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.InvalidBucket);
        (await _gateway.Ask<KvUnsubscribed>(KvSubscribe.ToKey(_name, "k"), Patience)).Error.ShouldNotBeNull().Detail.ShouldContain("Tell");
    }

    [Fact]
    public async Task A_subscription_survives_an_outage_and_ends_with_its_actor()
    {
        var watcher = new ScriptedWatcher(PageOf("1"), InterceptedClient.Outage, PageOf("2"));
        _actor.Send(cluster.Outside.ActorOf(Props.Create(() => new KvSubscriptionActor(watcher))), KvSubscribe.ToKey(_name, "k"));
        (await watcher.CursorsAsync(4)).ShouldBe(",1,1,2");

        cluster.Outside.Stop(_actor.Receiver);

        await watcher.Cancelled.Task.WaitAsync(Patience);
    }

    [Fact]
    public async Task The_source_polls_on_demand_and_ends_its_poll_with_the_stream()
    {
        var watcher = new ScriptedWatcher([.. Enumerable.Range(1, 100).Select(page => (KvResult<KeyEventPage>)PageOf($"{page}"))]);
        Source<KeyEvent, Akka.NotUsed> source = watcher.ChangeSource(new WatchQuery(_name));
        (await source.Take(3).RunWith(Sink.Seq<KeyEvent>(), cluster.Outside).WaitAsync(Patience)).Count.ShouldBe(3);
        watcher.Polls.ShouldBe(2);

        UniqueKillSwitch stop =
            source.ViaMaterialized(KillSwitches.Single<KeyEvent>(), Keep.Right).To(Sink.Ignore<KeyEvent>()).Run(cluster.Outside);
        await watcher.CursorsAsync(101);
        stop.Shutdown();

        await watcher.Cancelled.Task.WaitAsync(Patience);
    }

    [Fact]
    public async Task The_sink_keeps_the_order_of_each_key_and_limits_the_writes_under_way()
    {
        (int begun, int ended, int most) = (0, 0, 0);
        IAkkaKvClient counted = InterceptedClient.Of(_client, (method, _) =>
        {
            if (method == nameof(_client.PutAsync))
                most = Math.Max(most, Interlocked.Increment(ref begun) - Volatile.Read(ref ended));
            return null;
        });
        var writes = Source.From(Enumerable.Range(0, 200).Select(IKvWriteRequest (at) =>
            new KvPut(_name, $"{at / 10}", new[] { (byte)(at % 10) }) { Options = new() { Order = WriteOrder.Replace } }));

        (await writes.RunWith(_client.WriteSink(), cluster.Outside).WaitAsync(Patience)).ShouldBe(200);
        (await _client.Bucket<byte[]>(_name).ScanAsync().CountAsync(entry => entry.Value is [9])).ShouldBe(20);

        await writes.Via(counted.WriteFlow(4)).RunForeach(_ => Interlocked.Increment(ref ended), cluster.Outside).WaitAsync(Patience);
        most.ShouldBeInRange(1, 5);
    }

    [Fact]
    public async Task A_refused_write_fails_the_sink()
    {
        Task<long> run = Source.Single<IKvWriteRequest>(new KvDelete("a b", "k")).RunWith(_client.WriteSink(), cluster.Outside);

        (await Should.ThrowAsync<AkkaKvException>(run.WaitAsync(Patience))).Error.Code.ShouldBe(KvErrorCode.InvalidBucket);
    }

    private static KeyEventPage PageOf(string cursor) => new([new KeyEvent(KeyEventKind.Put, EntryKey.FromText("b", "k"))], cursor, []);

    private async Task<T> TellAsync<T>(IKvMessage request)
    {
        _actor.Send(_gateway, request);
        return (await _actor.ReceiveAsync(Patience)).ShouldBeOfType<T>();
    }

    private async Task<string> ChangeAfterAsync(params string[] keys)
    {
        foreach (string key in keys)
            await _client.Bucket<int>(_name).PutAsync(key, 1);
        KvChanged changed = (await _actor.ReceiveAsync(Patience)).ShouldBeOfType<KvChanged>();
        return $"{changed.CorrelationId} {changed.Event.Key?.NameText}";
    }

    private sealed class ScriptedWatcher(params KvResult<KeyEventPage>[] pages) : IKeyWatcher
    {
        private readonly Channel<string?> _cursors = Channel.CreateUnbounded<string?>();

        public int Polls { get; private set; }

        public TaskCompletionSource Cancelled { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public async Task<string> CursorsAsync(int count) =>
            string.Join(',', await _cursors.Reader.ReadAllAsync().Take(count).ToListAsync().AsTask().WaitAsync(Patience));

        public async ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken)
        {
            _cursors.Writer.TryWrite(query.Cursor);
            if (Polls < pages.Length)
                return pages[Polls++];
            await Cancelled.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Cancelled.TrySetResult();
            throw new OperationCanceledException(cancellationToken);
        }
    }
}
