using System.Text;
using Akka.Streams;
using Akka.Streams.Dsl;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.ClusterClient.Streams;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Testing;

namespace AkkaKv.Extensions.Tests.Clients;

[Collection(nameof(ClusterFixture))]
public sealed class HistoryTests(ClusterFixture cluster) : IDisposable
{
    private static readonly BucketSettings Hour = new() { History = TimeSpan.FromHours(1) };

    private readonly string _name = ClusterFixture.NewName();
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(1));

    public static TheoryData<string> Clients => ["embedded", "http", "akka"];

    public void Dispose() => _patience.Dispose();

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task Events_have_siblings_name_large_values_and_report_deletes_and_the_emptying(string way)
    {
        IAkkaKvClient client = ClientOf(way);
        await ConfigureAsync(_name, Hour);
        await PutAsync("old", [0xff, 0]);
        var query = new WatchQuery(_name) { WithValues = true, FromStart = true };

        (List<KeyEvent> existing, query) = await CatchUpAsync(client, query);
        await PutAsync("both", "a"u8.ToArray());
        await PutAsync("both", "b"u8.ToArray());
        await PutAsync("large", new byte[200_000]);
        (await client.DeleteAsync(existing[0].Key!, existing[0].Context)).Error.ShouldBeNull();
        (List<KeyEvent> changes, query) = await CatchUpAsync(client, query);
        (await cluster.Client.Buckets.EmptyAsync(_name)).Error.ShouldBeNull();
        await PutAsync("later", "c"u8.ToArray());

        existing.ShouldHaveSingleItem().Siblings!.Single().Value.ToArray().ShouldBe([0xff, 0]);
        changes.Select(TextOf).ShouldBe(["Put both a b", "Put large (200000)", "Delete old"], ignoreOrder: true);
        (await CatchUpAsync(client, query)).Events.Select(TextOf).ShouldBe(["Emptied", "Put later c"]);
    }

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task A_typed_copy_gets_every_key_of_a_large_tag_and_loses_the_deleted_ones(string way)
    {
        IBucket<string> bucket = ClientOf(way).Bucket<string>($"strong:{_name}");
        await ConfigureAsync(bucket.Name, Hour);
        Dictionary<string, string> expected = Enumerable.Range(0, 1500)
            .ToDictionary(static number => $"{{t}}{number}".PadRight(number % 50 == 0 ? 100 + number : 0, 'x'), static number => $"{number}");
        (expected["{t}large"], expected["alone"]) = (new string('x', 100_000), "a");
        foreach (var batch in expected.Chunk(500))
            await StepAsync(bucket.Name, batch.Select(static one => new StrongStep(StepKind.Put, Utf8(one.Key)) { Value = Utf8(one.Value) }));
        Dictionary<string, string> copy = [];

        string cursor = await FollowAsync(bucket, copy, cursor: null);
        copy.ShouldBe(expected, ignoreOrder: true);
        string[] gone = [.. expected.Keys.Where(static (_, at) => at % 25 == 0), "alone"];
        await StepAsync(bucket.Name, gone.Select(static key => new StrongStep(StepKind.Delete, Utf8(key))));
        await FollowAsync(bucket, copy, cursor);

        copy.ShouldBe(expected.ExceptBy(gone, static one => one.Key), ignoreOrder: true);
    }

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task A_typed_copy_reads_the_large_values_that_its_events_name(string way)
    {
        IBucket<string> bucket = ClientOf(way).Bucket<string>(_name);
        await ConfigureAsync(_name, Hour);
        await PutAsync("large", Utf8(new string('x', 100_000)));
        Dictionary<string, string> copy = [];

        await FollowAsync(bucket, copy, cursor: null);

        copy.ShouldHaveSingleItem().Value.Length.ShouldBe(100_000);
    }

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task A_typed_copy_gets_a_large_value_that_changes_after_each_of_its_events(string way)
    {
        await ConfigureAsync(_name, Hour);
        IBucket<string> writer = cluster.Client.Bucket<string>(_name);
        int writes = 0;
        await OverwriteAsync();
        IBucket<string> bucket = InterruptedReads.Of(ClientOf(way), OverwriteAsync).Bucket<string>(_name);
        List<int> lengths = [];

        await foreach (BucketChanges<string> changes in bucket.FollowAsync(cancellationToken: _patience.Token))
        {
            lengths.AddRange(changes.Entries.Select(static entry => entry.Value!.Length));
            if (writes > 3)
                break;
        }

        lengths.ShouldBe([100_002, 100_003, 100_004]);

        async Task OverwriteAsync() => await writer.PutAsync("large", new string('x', 100_000 + ++writes));
    }

    [Theory]
    [InlineData("")]
    [InlineData("strong:")]
    public async Task A_key_that_comes_and_goes_between_two_polls_has_an_event(string kind)
    {
        IBucket<int> bucket = cluster.Client.Bucket<int>(kind + _name);
        await ConfigureAsync(bucket.Name, Hour);
        (_, WatchQuery query) = await CatchUpAsync(cluster.Client, new WatchQuery(bucket.Name));

        for (int round = 0; round < 3; round++)
        {
            await bucket.PutAsync("key", round);
            await bucket.DeleteAsync("key");
            (List<KeyEvent> events, query) = await CatchUpAsync(cluster.Client, query);
            events.Select(TextOf).Distinct().ShouldBe(["Delete key"]);
        }
    }

    [Fact]
    public async Task A_watch_that_has_caught_up_has_each_acknowledged_ordered_write()
    {
        IBucket<int> bucket = cluster.Client.Bucket<int>($"strong:{_name}");
        await ConfigureAsync(bucket.Name, Hour);
        (_, WatchQuery query) = await CatchUpAsync(cluster.Client, new WatchQuery(bucket.Name));
        for (int round = 0; round < 20; round++)
        {
            await bucket.PutAsync($"k{round}", round);

            (List<KeyEvent> events, query) = await CatchUpAsync(cluster.Client, query);

            events.Select(static one => one.Key!.NameText).ShouldContain($"k{round}");
        }
    }

    [Fact]
    public async Task A_watch_of_a_prefix_learns_of_its_deleted_keys_and_sees_no_other_name()
    {
        IBucket<int> bucket = cluster.Client.Bucket<int>($"strong:{_name}");
        await ConfigureAsync(bucket.Name, Hour);
        await bucket.PutAsync("ann/{cart}", 1);
        (_, WatchQuery query) = await CatchUpAsync(cluster.Client, new WatchQuery(bucket.Name) { Prefix = Utf8("ann/") });

        await bucket.PutAsync("bob/{secret}", 2);
        await bucket.DeleteAsync("ann/{cart}");
        List<KeyEvent> events = (await CatchUpAsync(cluster.Client, query)).Events;

        events.Select(TextOf).Distinct().ShouldBe(["Delete ann/{cart}"]);
    }

    [Fact]
    public async Task Beside_the_previous_release_a_tag_lists_its_keys_and_shows_no_other_name()
    {
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 1, Settings = { ["Cluster:FormatLevelMax"] = "5" } });
        IBucket<int> bucket = store.Client.Bucket<int>("strong:b");
        (await store.Client.Buckets.ConfigureAsync(bucket.Name, Hour)).Error.ShouldBeNull();
        await bucket.PutAsync("ann/{cart}", 1);
        (_, WatchQuery query) = await CatchUpAsync(store.Client, new WatchQuery(bucket.Name) { Prefix = Utf8("ann/") });

        await bucket.PutAsync("bob/{secret}", 2);
        await bucket.DeleteAsync("ann/{cart}");
        List<KeyEvent> events = (await CatchUpAsync(store.Client, query)).Events;

        events.ShouldAllBe(static one => one.Key == null && one.Listing!.Tag.IsEmpty && one.Listing.Keys.Count == 0);
        events.Count(one => one.Listing!.Removes(EntryKey.FromText(bucket.Name, "ann/{cart}"))).ShouldBe(1);
    }

    [Fact]
    public async Task A_stream_delivers_the_existing_keys_says_that_it_has_caught_up_and_follows()
    {
        await ConfigureAsync(_name, Hour);
        await PutAsync("old", "a"u8.ToArray());

        var events = await cluster.OverAkka.ChangeSource(new WatchQuery(_name) { WithValues = true, FromStart = true })
            .Where(static one => one is not { Kind: KeyEventKind.Progress, IsBehind: true })
            .SelectAsync(1, async one =>
            {
                if (one.Kind == KeyEventKind.Progress)
                    await PutAsync("new", "b"u8.ToArray());
                return TextOf(one);
            })
            .Take(3).RunWith(Sink.Seq<string>(), cluster.Outside.Materializer()).WaitAsync(_patience.Token);

        events.ShouldBe(["Put old a", "Progress", "Put new b"]);
    }

    [Fact]
    public async Task What_a_history_cannot_serve_is_refused_or_reported_as_lost()
    {
        var query = new WatchQuery(_name) { Wait = TimeSpan.Zero };
        string ofBuffers = (await cluster.Client.PollEventsAsync(query)).Value.Cursor;
        (await PollAsync(query with { WithValues = true })).Error!.Detail.ShouldContain("--history");
        await using TestStore cache = await TestStore.StartAsync(new() { Nodes = 1, Settings = { ["Store:Kind"] = "memory" } });
        (await cache.Client.Buckets.ConfigureAsync(_name, Hour)).Error!.Detail.ShouldContain("a store in memory has none");
        await ConfigureAsync(_name, Hour);
        string cursor = (await PollAsync(query)).Value.Cursor;

        (await PollAsync(query with { Cursor = cursor })).Value.Events.ShouldBeEmpty();
        (await PollAsync(query with { Cursor = ofBuffers })).Value.Events.Select(TextOf).ShouldBe(["Lost"]);
        (await PollAsync(query with { Cursor = cursor[..^4] })).Error!.Code.ShouldBe(KvErrorCode.InvalidContext);
        (await PollAsync(query with { Bucket = "other", Cursor = cursor })).Error!.Detail.ShouldContain("another bucket");
        (await PollAsync(query with { Prefix = Utf8("a"), Cursor = cursor })).Error!.Detail.ShouldContain("prefix or key");
        (await cluster.InMemory.Client.PollEventsAsync(query with { Cursor = cursor })).Value.Events.Select(TextOf).ShouldBe(["Lost"]);
        await ConfigureAsync(_name, settings: null);
        (await PollAsync(query with { Cursor = cursor })).Value.Events.Select(TextOf).ShouldBe(["Lost"]);
        await ConfigureAsync(_name, Hour);
        (await PollAsync(query with { Cursor = cursor })).Value.Events.Select(TextOf).ShouldBe(["Lost"]);

        ValueTask<KvResult<KeyEventPage>> PollAsync(WatchQuery one) => cluster.Client.PollEventsAsync(one);
    }

    private static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    private static string TextOf(KeyEvent one) => string.Join(' ', [
        $"{one.Kind}",
        .. one.Key is null ? [] : new[] { one.Key.NameText },
        .. (one.Siblings ?? []).Select(static value => value.OmittedBytes > 0 ? $"({value.OmittedBytes})" : Encoding.UTF8.GetString(value.Value.Span))
            .Order(StringComparer.Ordinal),
    ]);

    private IAkkaKvClient ClientOf(string way) => way == "akka" ? cluster.OverAkka : cluster.ClientOf(isEmbedded: way == "embedded");

    private async Task ConfigureAsync(string bucket, BucketSettings? settings) =>
        (await cluster.Client.Buckets.ConfigureAsync(bucket, settings)).Value.Unconfirmed.ShouldBeEmpty();

    private async Task PutAsync(string key, byte[] value) =>
        (await cluster.Client.PutAsync(EntryKey.FromText(_name, key), new PutRequest(value), new RequestOptions(W: 3))).Error.ShouldBeNull();

    private async Task StepAsync(string bucket, IEnumerable<StrongStep> steps) =>
        (await cluster.Client.ExecuteAsync(new StrongRequest(bucket, [.. steps]))).Value.Succeeded.ShouldBeTrue();

    private async Task<(List<KeyEvent> Events, WatchQuery Next)> CatchUpAsync(IKeyWatcher watcher, WatchQuery query)
    {
        for (List<KeyEvent> events = []; ;)
        {
            KeyEventPage page = (await watcher.PollEventsAsync(query with { Wait = TimeSpan.Zero }, _patience.Token)).Value;
            events.AddRange(page.Events);
            query = query with { Cursor = page.Cursor };
            if (!page.IsBehind)
                return (events, query);
        }
    }

    private async Task<string> FollowAsync(IBucket<string> bucket, Dictionary<string, string> copy, string? cursor)
    {
        await foreach (BucketChanges<string> changes in bucket.FollowAsync(cursor, cancellationToken: _patience.Token))
        {
            changes.IsReset.ShouldBe(cursor is null);
            foreach (Entry<string> entry in changes.Entries)
            {
                if (entry.Found)
                    copy[entry.Key] = entry.Value!;
                else
                    copy.Remove(entry.Key);
            }

            cursor = changes.Cursor;
            if (!changes.IsBehind)
                break;
        }

        return cursor!;
    }
}
