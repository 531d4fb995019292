using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Pages;

/// <summary>Large values on whole nodes. The bytes are those of objects and records, with generous headers.</summary>
public sealed partial class PagedValueTests(ITestOutputHelper output)
{
    private const int MessageHeaderBytes = 80;
    private const int RecordHeaderBytes = 24;

    private static readonly StoreKey Stored = StoreKey.Of("db0", "k"u8);
    private static readonly GatewayOptions Accepting = new() { ContextSecret = "test"u8.ToArray(), Places = [], WithoutMajority = WithoutMajority.Accept };

    private readonly RandomSource _random = new(1);
    private TestWorld _world = WorldOf(3);

    private NodeId[] Owners => LeaderOrder.Of(_world.Ring.OwnersOf(_world.Ring.PartitionOf(Stored)));

    [Theory]
    [InlineData("hset", "field# value", "hset k field# other")]
    [InlineData("zadd", "# member#", "zincrby k 1 member#")]
    [InlineData("rpush", "element#", "lpop k")]
    public void A_write_and_a_catch_up_cost_what_has_changed(string fill, string item, string write) => Measure(5000, 200, fill, item, write);

    [Theory]
    [Trait(Tier.Name, Tier.Full)]
    [InlineData("hset", "field# value", "hset k field# other")]
    [InlineData("zadd", "# member#", "zincrby k 1 member#")]
    [InlineData("rpush", "element#", "lpop k")]
    public void So_they_do_with_a_million_elements(string fill, string item, string write) => Measure(1_000_000, 4096, fill, item, write);

    [Theory]
    [InlineData("hset", "field# value", "hset k field# other", "hget k field3000", "value")]
    [InlineData("zadd", "# member#", "zincrby k 0.5 member#", "zrank k member3000", "3000")]
    [InlineData("rpush", "element#", "lset k # other", "lindex k 3000", "element3000")]
    public void No_event_loop_waits_for_a_cold_page(string fill, string item, string write, string read, string reply)
    {
        Fill(4000, fill, item);
        Array.ForEach(_world.Nodes, _world.Restart);
        Array.ForEach(_world.Nodes, node => _world.Stores[node].ColdPages.UnionWith(_world.Stores[node].KeysIn(StoreSpace.Pages)));
        Activate(_world);

        for (int one = 100; one < 2000; one += 200)
            Run(write.Replace("#", $"{one}"));
        Run(read).ShouldBe(reply);
        Update(Owners[1], fill == "rpush" ? new Update().Set("/2500", 1) : new Update().Set(fill == "hset" ? "/field2500" : "/$sorted/member2500", 1));
        Get(Owners[2], new() { Part = new() { Start = -3 } }).Value.Part!.Count.ShouldBe(4000);
        Rest();

        _world.Stores.Values.Select(static store => store.Waits).ShouldBe([0, 0, 0]);
        RequireAgreement();
    }

    [Fact]
    public void A_drained_queue_is_one_small_record()
    {
        Fill(5000, "rpush", "element#");
        _world.Stores[Owners[0]].Keys(StoreSpace.Pages).ShouldBeGreaterThan(50);
        for (int left = 4999; left > 0; left -= 100)
            Run($"lpop k {Math.Min(left, 100)}");
        Rest();

        Run("lrange k 0 -1").ShouldBe("element4999");
        _world.Stores.Values.ShouldAllBe(store => store.Keys(StoreSpace.Pages) == 0 && store.Object(Stored, StoreSpace.Objects).Length < 200);
    }

    [Fact]
    public void Concurrent_updates_at_all_owners_merge_as_changes()
    {
        Fill(2000, "hset", "field# value");
        foreach ((int index, NodeId owner) in Owners.Index())
        {
            PutRequest put = new Update().Increment("/n", 1).Unset($"/field{index}").ToPut();
            _world.Post(new(owner, ActorRole.Gateway, 0), new GatewayPutRequest(OrderWorld.Key, put, new(W: 3), new(owner, ActorRole.Caller, ulong.MaxValue - (ulong)index)));
        }

        _world.Run();

        RequireAgreement();
        _world.Counted.ShouldNotContainKey(Counter.PageFetches);
        (Run("hget k n"), Run("hlen k")).ShouldBe(("3", "1998"));
    }

    [Fact]
    public void A_command_deletes_a_large_unordered_value_with_a_small_change()
    {
        Update(Owners[0], new Update().Include("", [.. Enumerable.Range(0, 3000).Select(static one => $"{one}")]));
        Rest();

        Run("del k").ShouldBe("1");

        NetworkBytes().ShouldBeLessThan(4096);
        Rest();
        _world.Stores.Values.ShouldAllBe(store => store.Keys(StoreSpace.Pages) == 0);
    }

    [Fact]
    public void A_restart_repeats_the_change_list_and_frees_the_pages_of_an_unfinished_fold()
    {
        Fill(2000, "zadd", "# member#");
        for (int one = 0; one < 10; one++)
            Run($"zincrby k 5000 member{one}");
        StoreKey orphan = PageKeys.Of(Stored, 7);
        _world.Ask(new Address(Owners[0], ActorRole.Store, 0), caller => new StoreWriteRequest(orphan, new byte[9], 0, caller, StoreSpace.Pages));

        Array.ForEach(_world.Nodes, _world.Restart);
        Activate(_world);
        Rest();

        Run("zrank k member0").ShouldBe("1990");
        _world.Stores[Owners[0]].Object(orphan, StoreSpace.Pages).IsEmpty.ShouldBeTrue();
    }

    [Fact]
    public void A_value_with_damaged_pages_is_read_elsewhere_and_healed()
    {
        Fill(2000, "hset", "field# value");
        TestStore store = _world.Stores[Owners[1]];
        StoreKey[] damaged = store.KeysIn(StoreSpace.Pages)[..10];
        Array.ForEach(damaged, page => store.Damage(page, StoreSpace.Pages));

        Encoding.UTF8.GetString(Get(Owners[1], new()).Value.Siblings[0].Value.Span).Split(',').Length.ShouldBe(2000);
        Rest();

        store.KeysIn(StoreSpace.Pages).Intersect(damaged).ShouldBeEmpty();
        RequireAgreement();
    }

    [Fact]
    public void A_fallback_does_not_count_for_a_value_that_it_cannot_take_whole()
    {
        _world = WorldOf(5, new PageOptions { WholeHintBytesMax = 0 });
        Fill(500, "hset", "field# value");
        _world.Split(Owners[1..]);

        _world.Run(Owners[0], "hset k new value").ShouldBe(nameof(KvOutcome.Indeterminate));
        Update(Owners[0], new Update().Increment("/n", 1), w: 1);

        Reconnect();
        Rest();
        RequireAgreement();
    }

    [Fact]
    public void A_large_value_stays_writable_with_a_cut_link_to_an_owner_that_is_behind()
    {
        _world = WorldOf(5, new PageOptions { WholeHintBytesMax = 0 });
        Fill(500, "hset", "field# value");
        Cut(Owners[0], Owners[1]);
        Run("hset k missed value");
        Rest();

        _world.Nodes.Select(node => _world.Run(node, "hincrbyfloat k sum 1")).ShouldBe(["1", "2", "3", "4", "5"]);
    }

    [Fact]
    public void With_one_owner_left_fallbacks_keep_the_updates_and_deliver_them()
    {
        _world = WorldOf(5);
        Fill(500, "hset", "field# value");
        _world.Split(Owners[1..]);
        for (int one = 0; one < 5; one++)
            Update(Owners[0], new Update().Increment("/n", 1));

        Reconnect();
        _world.Split(Owners[0]);
        Rest();

        RequireAgreement();
        _world.Stores.Values.ShouldAllBe(store => store.Keys(StoreSpace.Hints) == 0);
    }

    [Fact]
    public void A_node_that_is_no_owner_reads_the_merge_of_owners_that_differ()
    {
        _world = WorldOf(4);
        Fill(500, "hset", "field# value");
        _world.Loses = static (_, _, message) => message is ReplicaMergeRequest;
        foreach (NodeId owner in Owners)
            Update(owner, new Update().Increment("/n", 1), w: 1);
        _world.Loses = static (_, _, _) => false;

        ValuePart part = Get(_world.Nodes.Except(Owners).Single(), new(R: 3) { Part = new("/n") }).Value.Part!;

        Encoding.UTF8.GetString(part.Value.Span).ShouldBe("""{"$counter":3}""");
        _world.Advance(TimeSpan.FromMilliseconds(100));
        RequireAgreement();
    }

    [Fact]
    public void A_snapshot_keeps_the_pages_of_a_deleted_value_until_it_ends()
    {
        Fill(2000, "rpush", "element#");
        string snapshot = Get(Owners[0], new() { Part = new() { BeginsSnapshot = true } }).Value.Part!.Snapshot!;
        var last = new RequestOptions { Part = new("/1500") { Snapshot = snapshot } };
        Run("del k");
        Rest();

        Encoding.UTF8.GetString(Get(Owners[2], last).Value.Part!.Value.Span).ShouldBe("\"element1500\"");
        _world.Advance(PartQuery.SnapshotLifetime);
        Rest();

        Get(Owners[2], last).Error!.Code.ShouldBe(KvErrorCode.PreconditionFailed);
        _world.Stores[Owners[0]].Keys(StoreSpace.Pages).ShouldBe(0);
    }

    [Fact]
    public void Reading_a_value_needs_no_more_memory_than_the_cache()
    {
        Fill(5000, "hset", "field# value");
        var pages = new PageStore(_world.Stores[Owners[0]], new PageOptions { CacheBytes = 64 << 10 });
        EntryTree entries = pages.Read(Stored).Entries;

        entries.In(entries.All).Max(_ => pages.MemoryBytes).ShouldBeLessThan(64 << 10);
    }

    [Fact]
    public void The_pages_of_replaced_values_do_not_fill_the_cache()
    {
        long early = PeakOfFiveMinutes();
        PeakOfFiveMinutes();

        early.ShouldBeGreaterThan(100_000);
        PeakOfFiveMinutes().ShouldBeLessThan(early * 5 / 4);

        long PeakOfFiveMinutes() => Enumerable.Range(0, 20).Max(_ =>
        {
            Run("del k");
            Fill(600, "rpush", "element#");
            Run("lpos k element599").ShouldBe("599");
            return Owners.Sum(_world.PageMemoryOf);
        });
    }

    // A fixture is never overwritten: a new format gets a new file.
    [Fact]
    public void The_first_format_of_heads_change_lists_pages_and_hints_opens()
    {
        if (Environment.GetEnvironmentVariable("AKKAKV_WRITE_PAGES") == "1" && !File.Exists(FixturePath()))
            WriteFixture();
        _world = WorldOf(3);
        foreach (string[] record in File.ReadLines(FixturePath()).Select(static line => line.Split(' ')))
        {
            (var key, byte[] bytes) = (StoreKey.OfStored(Convert.FromBase64String(record[1])), Convert.FromBase64String(record[2]));
            _world.Ask(new Address(Owners[0], ActorRole.Store, 0), caller => new StoreWriteRequest(key, bytes, 0, caller, Enum.Parse<StoreSpace>(record[0])));
        }

        SiblingSet stored = new PageStore(_world.Stores[Owners[0]], new PageOptions()).Read(Stored);
        Core.Hints.HintCodec.TryDecode(_world.Stores[Owners[0]].Object(Stored, StoreSpace.Hints), out var hint).ShouldBeTrue();
        ValuePart last = Core.Structures.PartReader.Read(CopiedSets.Merge([stored], [hint.Bundle]), new PartQuery { Start = -3 }, 0).Value;

        (last.Count, hint.Bundle.Paged[^1].PagedEntries - stored.StoredEntries.Count).ShouldBe((400, 2));
        last.Items.Select(static item => item.Name).ShouldBe(["member6", "member7", "member8"]);
    }

    private static string FixturePath() => Path.Combine(AppContext.BaseDirectory, "..", "..", "..", "Pages", "pages-1.txt");

    private void WriteFixture()
    {
        _world = WorldOf(4, new PageOptions { WholeHintBytesMax = 0 });
        Fill(400, "zadd", "# member#");
        for (int one = 0; one < 9; one++)
            Run($"zincrby k 1000 member{one}");
        _world.Split(Owners[1..]);
        Update(Owners[0], new Update().Set("/$sorted/hinted1", 2001), w: 1);
        Update(Owners[0], new Update().Set("/$sorted/hinted2", 2002), w: 1);
        File.WriteAllLines(
            FixturePath(),
            from space in Enum.GetValues<StoreSpace>()
            let store = _world.Stores[space == StoreSpace.Hints ? _world.Nodes.Except(Owners).Single() : Owners[1]]
            from key in store.KeysIn(space)
            select $"{space} {Convert.ToBase64String(key.Bytes.Span)} {Convert.ToBase64String(store.Object(key, space).Span)}");
    }

    private static TestWorld WorldOf(int nodes, PageOptions? pages = null) =>
        Activate(new TestWorld(nodes, partitions: 1, gateway: Accepting, votes: true, replica: new ReplicaOptions { Pages = pages ?? new() }));

    private static TestWorld Activate(TestWorld world)
    {
        Array.ForEach(world.Nodes, node => world.Stores[node].KeysPerScan = 1 << 20);
        world.Adopt(world.Topology with { Epoch = 2 });
        world.Advance(TimeSpan.FromSeconds(1));
        return world;
    }

    private void Measure(int elements, int writes, string fill, string item, string write)
    {
        Fill(elements, fill, item);
        Write(writes);
        _world.Advance(TimeSpan.FromSeconds(10));
        (long network, long log) = (NetworkBytes() / writes, Owners.Max(LogBytesOf) / writes);
        _world.Split(Owners[2]);
        Write(10);
        _world.Trace.Clear();
        Reconnect();
        _world.Advance(TimeSpan.FromSeconds(15));
        output.WriteLine($"{write} of {elements}: {network} B between nodes, {log} B of log, {NetworkBytes()} B to catch up");

        RequireAgreement(readsAll: false);
        network.ShouldBeLessThan(2048);
        log.ShouldBeLessThan(4096);
        NetworkBytes().ShouldBeLessThan(Math.Min(1 << 20, elements * 16));

        void Write(int count)
        {
            for (; count > 0; count--)
                Run(write.Replace("#", $"{_random.Next(elements)}"));
        }
    }

    private void Fill(int elements, string command, string item)
    {
        foreach (int[] chunk in Enumerable.Range(0, elements).Chunk(1000))
        {
            Run($"{command} k {string.Join(' ', chunk.Select(one => item.Replace("#", $"{one}")))}");
            _world.Trace.Clear();
        }

        Rest();
    }

    private string Run(string command)
    {
        KvResult<Operations.OperationResult> result = _world.Wait<GatewayOperationResponse>(_world.Start(Owners[0], OrderWorld.CommandOf(command))).Result;
        result.Error.ShouldBeNull();
        return OrderWorld.TextOf(result);
    }

    private void Update(NodeId node, Update update, int w = 2) => Put(node, update.ToPut(), w);

    private void Put(NodeId node, PutRequest put, int w = 2) =>
        _world.Wait<PutResponse>(_world.Ask(node, caller => new GatewayPutRequest(OrderWorld.Key, put, new(W: w), caller))).Result.Error.ShouldBeNull();

    private KvResult<EntrySnapshot> Get(NodeId node, RequestOptions options) =>
        _world.Wait<GetResponse>(_world.Ask(node, caller => new GatewayGetRequest(OrderWorld.Key, options, caller))).Result;

    private void Rest()
    {
        _world.Advance(TimeSpan.FromSeconds(15));
        _world.Trace.Clear();
    }

    private void Cut(NodeId one, NodeId other)
    {
        var before = _world.Loses;
        _world.Loses = (from, to, message) => before(from, to, message) || (from.Node, to.Node) == (one, other) || (to.Node, from.Node) == (one, other);
        _world.Disconnect(one, other);
    }

    private void Reconnect()
    {
        _world.Loses = static (_, _, _) => false;
        foreach (NodeId node in _world.Nodes)
            Array.ForEach([.. _world.Nodes.Where(other => other > node)], other => _world.Connect(node, other));
    }

    private void RequireAgreement(bool readsAll = true) => Owners
        .Select(owner => new PageStore(_world.Stores[owner], new PageOptions()).Read(Stored))
        .Select(set => StableHash.Of((readsAll ? SiblingSetCodec.EncodeWhole(set) : SiblingSetCodec.Encode(set)).Span))
        .Distinct().ShouldHaveSingleItem();

    private long NetworkBytes() => _world.Trace.Where(static one => one.From.Node != one.To.Node && one.To.Role != ActorRole.Membership)
        .Sum(static one => MessageHeaderBytes + one.Message.GetType().GetProperties().Where(static field => field.PropertyType == typeof(ReadOnlyMemory<byte>))
            .Sum(field => ((ReadOnlyMemory<byte>)field.GetValue(one.Message)!).Length));

    // Each page is charged with its later removal.
    private long LogBytesOf(NodeId node) => _world.Trace.Where(one => one.To.Node == node).Select(static one => one.Message).OfType<StoreWriteRequest>()
        .Sum(static write => write.Object.Length + ((write.Space == StoreSpace.Pages ? 2L : 1) * (RecordHeaderBytes + write.Key.Bytes.Length)));
}
