using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Listings;
using AkkaKv.Node.Runtime;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Tests.Node;

public sealed class KeyListingTests
{
    private static readonly PutRequest Value = new("v"u8.ToArray());

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(KeyQuery.LimitMax)]
    public async Task The_pages_list_each_live_key_with_the_prefix_once(int limit)
    {
        await using KvNode node = await NodeWithAsync(Keys("b", "user:", 300), Keys("b", "other:", 50), Keys("c", "user:", 50));
        foreach (EntryKey key in Keys("b", "user:", 100))
            (await node.DeleteAsync(key)).Error.ShouldBeNull();
        EntryKey large = EntryKey.FromText("b", "user:large");
        (await node.PutAsync(large, new PutRequest(new byte[200_000]))).Error.ShouldBeNull();

        var listed = new List<EntryKey>();
        for (ulong? cursor = 0; cursor is { } from;)
        {
            KeyList page = (await node.ListKeysAsync(new KeyQuery("b") { Prefix = "user:"u8.ToArray(), Limit = limit, Cursor = from })).Value;
            page.Keys.Count.ShouldBeLessThanOrEqualTo(limit);
            listed.AddRange(page.Keys);
            cursor = page.NextCursor;
        }

        listed.ShouldBe(ByHash([.. Keys("b", "user:", 300)[100..], large]));
        RequestGate.Of(node).Responses.Bytes.ShouldBe(0);
    }

    [Fact]
    public async Task An_estimate_counts_at_least_a_sample_and_a_count_is_exact()
    {
        await using KvNode node = await NodeWithAsync(Keys("b", "k", 10_000), Keys("few", "k", 30));

        KeyCount estimate = (await node.EstimateKeysAsync(new KeyQuery("b"))).Value;

        estimate.Counted.ShouldBeInRange(KeyLists.SampleKeys, 10_000);
        estimate.Estimate.ShouldBeInRange(9_000, 11_000);
        (await node.CountKeysAsync(new KeyQuery("b"))).Value.ShouldBe(new KeyCount(10_000, 10_000, null));
        (await node.EstimateKeysAsync(new KeyQuery("few"))).Value.ShouldBe(new KeyCount(30, 30, null));
    }

    [Theory]
    [InlineData("b", 0, KvErrorCode.InvalidCount)]
    [InlineData("b", KeyQuery.LimitMax + 1, KvErrorCode.InvalidCount)]
    [InlineData("", 1, KvErrorCode.InvalidBucket)]
    [InlineData("größe", 1, KvErrorCode.InvalidBucket)]
    public async Task An_invalid_query_is_refused(string bucket, int limit, KvErrorCode code)
    {
        await using KvNode node = await NodeWithAsync();
        (await node.ListKeysAsync(new KeyQuery(bucket) { Limit = limit })).Error!.Code.ShouldBe(code);
    }

    [Fact]
    public async Task A_page_ends_before_keys_that_too_few_owners_have_listed()
    {
        EntryKey[] keys = ByHash(Keys("b", "k", 10));
        FakeAkkaKv store = await StoreWithAsync(keys);
        var scanner = new Scanner(from => from == 0
            ? new KeyPage(keys[..4], HashOf(keys[4]), IsComplete: true, [])
            : new KeyPage(keys[6..], null, IsComplete: false, ["node-2", "node-3"]));

        KeyList first = (await ListAsync(scanner, store, 0, TimeSpan.Zero)).Value;
        KvError error = (await ListAsync(scanner, store, first.NextCursor!.Value, TimeSpan.Zero)).Error.ShouldNotBeNull();

        first.Keys.ShouldBe(keys[..4]);
        error.Nodes.ShouldBe(["node-2", "node-3"]);
    }

    [Fact]
    public async Task A_key_that_cannot_be_read_is_never_skipped()
    {
        EntryKey[] keys = ByHash(Keys("b", "k", 10));
        FakeAkkaKv store = await StoreWithAsync(keys);
        store.Before = _ =>
        {
            store.Error = keys[4].Equals(store.LastKey) ? new KvError(KvErrorCode.DataCorrupt, "Why.") : null;
            return Task.CompletedTask;
        };

        KeyList first = (await ListAsync(Scanner.Of(keys), store, 0, TimeSpan.Zero)).Value;
        KvError error = (await ListAsync(Scanner.Of(keys), store, first.NextCursor!.Value, TimeSpan.Zero)).Error.ShouldNotBeNull();

        first.Keys.ShouldBe(keys[..4]);
        error.Detail.ShouldContain(keys[4].ToString());
        ulong after = Convert.ToUInt64(error.Detail[^17..^1], 16);
        (await ListAsync(Scanner.Of(keys), store, after, TimeSpan.Zero)).Value.Keys.ShouldBe(keys[5..]);
    }

    [Fact]
    public async Task Listings_wait_for_their_turn_within_the_limits_of_a_small_node()
    {
        EntryKey[] keys = ByHash(Keys("b", "k", 40));
        var store = new FakeAkkaKv { Limits = new KvLimits { RequestsInFlightMax = 16, ResponseBytesInFlightMax = 3 << 20 }, StaleBytes = 1 << 20 };
        await PutAsync(store, keys);
        var release = new TaskCompletionSource();
        var full = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        int reads = 0;
        store.Before = _ =>
        {
            RequestGate.Of(store).Responses.Bytes.ShouldBeLessThanOrEqualTo(3 << 20);
            if (Interlocked.Increment(ref reads) == 16)
                full.SetResult();
            return release.Task;
        };

        // Four run, and 64 wait.
        Task<KvResult<KeyList>>[] listings = [.. Enumerable.Range(0, 68).Select(_ => ListAsync(Scanner.Of(keys), store, 0, TimeSpan.Zero).AsTask())];
        await full.Task;
        (await ListAsync(Scanner.Of(keys), store, 0, TimeSpan.Zero)).Error!.Detail.ShouldContain("64 listings that wait");
        (reads, RequestGate.Of(store).Requests, RequestGate.Of(store).Listings.Waiting).ShouldBe((16, 0, 64));
        release.SetResult();

        foreach (KvResult<KeyList> page in await Task.WhenAll(listings))
            page.Value.Keys.ShouldBe(keys);
    }

    [Fact]
    public async Task The_keys_of_a_slow_scan_are_all_read()
    {
        EntryKey[] keys = ByHash(Keys("b", "k", 150));
        FakeAkkaKv store = await StoreWithAsync(keys);
        var clock = new SteppingClock(TimeSpan.Zero);
        var scanner = new Scanner(_ =>
        {
            clock.Advance(4 * IndexCalls.PageTime);
            return new KeyPage(keys, ulong.MaxValue, IsComplete: true, []);
        });

        var page = await new KeyListing(new(scanner.AskAsync, 1, store, RequestGate.Of(store), clock), new KeyQuery("b"), default).RunAsync();

        page.Value.Keys.ShouldBe(keys);
    }

    [Fact]
    public async Task A_slow_node_returns_short_pages_and_still_advances()
    {
        EntryKey[] keys = ByHash(Keys("b", "k", 150));
        FakeAkkaKv store = await StoreWithAsync(keys);

        var pages = new List<KeyList>();
        for (ulong? cursor = 0; cursor is { } from; cursor = pages[^1].NextCursor)
            pages.Add((await ListAsync(Scanner.Of(keys), store, from, IndexCalls.PageTime)).Value);

        pages.Select(page => page.Keys.Count).ShouldBe([64, 64, 22]);
        pages.SelectMany(page => page.Keys).ShouldBe(keys);
    }

    private static ValueTask<KvResult<KeyList>> ListAsync(Scanner scanner, FakeAkkaKv store, ulong cursor, TimeSpan step) =>
        new KeyListing(new(scanner.AskAsync, 1, store, RequestGate.Of(store), new SteppingClock(step)), new KeyQuery("b") { Cursor = cursor }, default).RunAsync();

    private static EntryKey[] Keys(string bucket, string prefix, int count) =>
        [.. Enumerable.Range(0, count).Select(number => EntryKey.FromText(bucket, $"{prefix}{number}"))];

    private static ulong HashOf(EntryKey key) => StoreKey.Of(key.Bucket, key.Name.Span).Hash;

    private static EntryKey[] ByHash(EntryKey[] keys) => [.. keys.OrderBy(HashOf)];

    private static async Task<KvNode> NodeWithAsync(params EntryKey[][] keys)
    {
        KvNode node = OpenNode.Of(loops: 2);
        await OpenNode.WaitReadyAsync(node);
        await PutAsync(node, keys.SelectMany(some => some));
        return node;
    }

    private static async Task<FakeAkkaKv> StoreWithAsync(EntryKey[] keys)
    {
        var store = new FakeAkkaKv();
        await PutAsync(store, keys);
        return store;
    }

    private static async Task PutAsync(IKeyValueStore store, IEnumerable<EntryKey> keys)
    {
        foreach (BatchPut[] puts in keys.Select(key => new BatchPut(key, Value)).Chunk(Batch.KeysMax))
            (await store.PutManyAsync(puts)).ShouldAllBe(result => result.IsSuccess);
    }

    private sealed class Scanner(Func<ulong, KeyPage> scan)
    {
        public static Scanner Of(EntryKey[] keys) => new(from => new KeyPage([.. keys.Where(key => HashOf(key) >= from)], null, IsComplete: true, []));

        /// <summary>As owners that disagree about every key.</summary>
        public AskIndex AskAsync => (_, cursor, _, _) => Task.FromResult<KvResult<Listing>>(scan(cursor) is var page && page.IsComplete
            ? new Listing([.. page.Keys.Select(key => new IndexedKey(StoreKey.Of(key.Bucket, key.Name.Span), Presence.Unsure, 0, 0, false))]) { NextHash = page.NextCursor }
            : NodeErrors.KeysMissing(page.MissingOwners));
    }

    /// <summary>Advances whenever it is read.</summary>
    private sealed class SteppingClock(TimeSpan step) : TimeProvider
    {
        private long _ticks;

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public void Advance(TimeSpan time) => _ticks += time.Ticks;

        public override long GetTimestamp() => _ticks += step.Ticks;
    }
}
