using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Purging;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;

namespace AkkaKv.Core.Tests.Leaders;

public sealed class FullMemberTests
{
    private readonly OriginWorld _cluster = new(nodes: 3);

    private TestWorld World => _cluster.World;

    private NodeId Leader => _cluster.LeaderOf("k");

    private NodeId[] Followers => [.. World.Nodes.Except([Leader])];

    [Fact]
    public void A_spared_follower_gets_no_deleted_value_after_a_purge()
    {
        NodeId spared = Followers[0];
        Fill(spared);
        World.RunAll(Leader, "set ann SECRET").ShouldBe(["OK"]);
        World.RunAll(Leader, "del ann").ShouldBe(["1"]);
        World.Advance(TimeSpan.FromSeconds(2));
        foreach (NodeId node in World.Nodes)
            World.Wait<PurgeResponse>(World.Ask(new Address(node, ActorRole.Groups, 0), static to => new PurgeEntriesRequest(to)));
        World.Trace.Clear();

        World.Stores[spared].IsFull = false;
        World.RunAll(Leader, "set later 1").ShouldBe(["OK"]);
        World.Advance(TimeSpan.FromSeconds(5));

        World.Trace.Where(sent => sent.To.Node == spared).SelectMany(sent => OrderWorld.RaftMessagesOf(sent.Message))
            .OfType<AppendRequest>().SelectMany(append => append.Entries)
            .Any(entry => entry.Body.Span.IndexOf("SECRET"u8) >= 0).ShouldBeFalse();
        World.Stores[spared].Object(StoreKey.Of("db0", "later"u8)).IsEmpty.ShouldBeFalse();
    }

    [Fact]
    public void Full_followers_make_the_leader_refuse_new_data_but_no_delete_and_no_renewal()
    {
        Lock(StepKind.Acquire).Succeeded.ShouldBeTrue();
        Fill(Followers);

        KvError refusal = World.Wait<GatewayOperationResponse>(World.Start(Leader, OrderWorld.CommandOf("append k more"))).Result.Error!;

        (refusal.Code, refusal.Outcome).ShouldBe((KvErrorCode.InsufficientStorage, KvOutcome.NotAttempted));
        refusal.Nodes.ShouldBe(Followers.Select(node => node.Name));
        Lock(StepKind.Renew).Succeeded.ShouldBeTrue();
        World.RunAll(Leader, "pexpire k 5000", "del k").ShouldBe(["1", "1"]);

        World.Stores[Followers[0]].IsFull = false;
        World.Advance(TimeSpan.FromMilliseconds(500));
        World.RunAll(Leader, "set k again").ShouldBe(["OK"]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void One_full_follower_gets_no_new_data_until_it_has_space_or_is_needed(bool isNeeded)
    {
        TestStore full = World.Stores[Followers[0]];
        Fill(Followers[0]);

        World.RunAll(Leader, "set new 1").ShouldBe(["OK"]);
        World.Advance(TimeSpan.FromSeconds(2));
        full.Object(StoreKey.Of("db0", "new"u8)).IsEmpty.ShouldBeTrue();

        if (isNeeded)
            _cluster.Kill(Followers[1]);
        else
            full.IsFull = false;
        World.RunAll(Leader, "del k").ShouldBe(["1"]);
        World.Advance(TimeSpan.FromSeconds(1));
        full.Object(StoreKey.Of("db0", "new"u8)).IsEmpty.ShouldBeFalse();
    }

    [Fact]
    public void A_full_leader_yields_to_voters_with_space()
    {
        World.Stores[Leader].IsFull = true;
        World.RunAll(Leader, "get k");
        World.Advance(TimeSpan.FromSeconds(1));

        World.RunAll(Leader, "set k 1").ShouldBe(["OK"]);
    }

    [Theory]
    [InlineData("set k 2")]
    [InlineData("setrange k 1000 x")]
    public void New_data_waits_for_the_evictions_of_a_follower_and_a_delete_does_not(string write)
    {
        World.Stores[Followers[0]].IsFilling = true;
        World.RunAll(Leader, "set other 1").ShouldBe(["OK"]);
        TimeSpan began = World.Now;

        ulong slowed = World.Start(Leader, OrderWorld.CommandOf(write));
        World.RunAll(Leader, "del other").ShouldBe(["1"]);
        World.Advance(TimeSpan.FromMilliseconds(100));
        World.RunAll(Leader, "exists k").ShouldBe(["0"]);
        World.Stores[Followers[0]].IsFilling = false;

        World.Wait<GatewayOperationResponse>(slowed).Result.Error.ShouldBeNull();
        (World.Now - began).ShouldBeLessThan(TimeSpan.FromMilliseconds(200));
    }

    [Fact]
    public void A_write_is_refused_if_the_disk_has_no_space_for_both_its_entry_and_its_key()
    {
        string large = new('v', 600_000);
        World.Stores[Leader].DiskBytesLeft = 2_000_000;

        _cluster.Begin(Leader).Execute($"set a {large}", $"set b {large}").ShouldBe("InsufficientStorage");

        World.RunAll(Leader, $"set a {large}", "exists b").ShouldBe(["OK", "0"]);
    }

    [Fact]
    public void A_follower_with_half_of_its_reserve_used_takes_no_entries_that_it_was_spared()
    {
        TestStore full = World.Stores[Followers[0]];
        Fill(Followers[0]);
        World.RunAll(Leader, "set new 1").ShouldBe(["OK"]);
        full.IsReserveLow = true;

        _cluster.Kill(Followers[1]);
        World.Advance(TimeSpan.FromSeconds(1));
        World.Trace.Clear();
        World.Advance(TimeSpan.FromSeconds(1));
        full.Object(StoreKey.Of("db0", "new"u8)).IsEmpty.ShouldBeTrue();
        World.Trace.SelectMany(sent => OrderWorld.RaftMessagesOf(sent.Message)).OfType<Core.Raft.AppendRequest>()
            .ShouldAllBe(append => append.Entries.Length == 0);

        full.IsReserveLow = false;
        World.Advance(TimeSpan.FromSeconds(1));
        full.Object(StoreKey.Of("db0", "new"u8)).IsEmpty.ShouldBeFalse();
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void An_idle_leader_that_is_short_of_space_keeps_entries_only_for_a_reachable_member(bool isAway, bool keeps)
    {
        TestStore store = World.Stores[Leader];
        World.Loses = (_, to, message) => to.Node == Followers[0] && OrderWorld.IsAppend(message);
        if (isAway)
            _cluster.Kill(Followers[0]);
        for (int at = 0; at < 3; at++)
            World.RunAll(Leader, $"set k {new string('v', 500_000)}").ShouldBe(["OK"]);
        World.Advance(TimeSpan.FromSeconds(3));

        store.Shortage = "its memory is nearly full";
        World.Advance(TimeSpan.FromSeconds(2));

        (store.KeysIn(StoreSpace.Entries).Length > 3).ShouldBe(keeps);
    }

    // The leader learns it from the responses to one write.
    private void Fill(params NodeId[] nodes)
    {
        Array.ForEach(nodes, node => World.Stores[node].IsFull = true);
        World.RunAll(Leader, "set k 1").ShouldBe(["OK"]);
    }

    private StrongResult Lock(StepKind kind)
    {
        var step = new StrongStep(kind, "lock"u8.ToArray()) { Owner = "first", Lease = TimeSpan.FromSeconds(kind == StepKind.Acquire ? 10 : 0) };
        ulong call = World.Ask(Leader, to => new GatewayStrongRequest(new StrongRequest("strong:b", [step]), to));
        return World.Wait<Core.Registers.RegisterResponse>(call).Result.Value;
    }
}
