using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

public sealed class DatacenterTests
{
    private static readonly RequestOptions Local = RequestOptions.Local;
    private static readonly RequestOptions Each = new(W: Quorums.Each);

    [Fact]
    public void Local_quorums_wait_for_no_far_message_and_each_waits_for_one()
    {
        var cluster = new DistantCluster("east=3,west=3", nodes: 12);
        for (int node = 0; node < 12; node++)
        {
            (cluster.Put(node, $"k{node}", Local), cluster.RoundTrips).ShouldBe((null, 0));
            (cluster.Get(node, $"k{node}", Local), cluster.RoundTrips).ShouldBe(($"k{node}", 0));
            cluster.Pass(0.05);
            cluster.Get((node + 3) % 12, $"k{node}", Local).ShouldBe($"k{node}");
            (cluster.Put(node, $"e{node}", Each), cluster.RoundTrips).ShouldBe((null, 1));
            (cluster.Put(node, $"d{node}", RequestOptions.Default), cluster.RoundTrips).ShouldBe((null, 1));
        }

        cluster.Far.ShouldNotContain(message => message is ReplicaReadRequest || message is HintStoreRequest);
        cluster.World.Counted[(int)Counter.SpeculativeHints].ShouldBe(0);
    }

    [Fact]
    public void Only_a_fallback_of_the_same_datacenter_counts()
    {
        var cluster = new DistantCluster("east=2,west=2", nodes: 5);
        cluster.Kill(0, 2);
        cluster.Pass(2);

        for (int key = 0; key < 8; key++)
        {
            (cluster.Put(1, $"k{key}", Local), cluster.RoundTrips).ShouldBe((null, 0));
            cluster.Put(3, $"k{key}", Local)!.Outcome.ShouldBe(KvOutcome.NotAttempted);
            cluster.Put(1, $"k{key}", Each)!.Nodes.ShouldBe(["node-3"]);
        }
    }

    [Fact]
    public void Both_sides_of_a_cut_of_five_minutes_take_writes_and_lose_none()
    {
        var cluster = new DistantCluster("east=3,west=2", nodes: 5);
        cluster.Cut("west", seconds: 300);
        for (int turn = 0; turn < 200; turn++, cluster.Pass(1.4))
        {
            cluster.Put(turn % 5, $"k{turn}", Local).ShouldBeNull();
            cluster.Put(turn % 5, "counter", Local, new Update().Increment("/n", 1).ToPut()).ShouldBeNull();
            cluster.Get(turn % 5, $"k{turn}", Local).ShouldBe($"k{turn}");
            cluster.Run(turn % 3, "append log x").ShouldBe($":{turn + 1}");
        }

        cluster.Run(4, "append log x").ShouldBeNull();
        cluster.Pass(40);
        foreach (int node in (int[])[0, 4])
        {
            Enumerable.Range(0, 200).ShouldAllBe(turn => cluster.Get(node, "k" + turn, Local) == "k" + turn);
            cluster.Get(node, "counter", Local).ShouldBe("""{"n":{"$counter":200}}""");
        }
    }

    // Plain writes are usual in other buckets, so their leaders first merge a majority of the copies.
    [Theory]
    [InlineData("db0", 1)]
    [InlineData("b", 2)]
    public void Ordered_and_strong_keys_outlive_the_preferred_datacenter_and_return_to_it(string bucket, long roundTrips)
    {
        var cluster = new DistantCluster("east=2,west=2,north=1", nodes: 5);
        Append(0).ShouldBe(":1");
        long version = cluster.Strong(0, StepKind.Put).ShouldNotBeNull();
        cluster.Pass(10);
        (Append(1), cluster.RoundTrips).ShouldBe((":2", roundTrips));

        cluster.Kill(0, 1);
        long killedAt = cluster.World.Now;
        cluster.Pass(2);
        (Append(4), cluster.Strong(2, StepKind.Get)).ShouldBe((":3", version));
        cluster.Strong(4, StepKind.Put).ShouldNotBeNull();
        (cluster.World.Now - killedAt).ShouldBeLessThan(5 * TimeSpan.TicksPerSecond);

        Array.ForEach(cluster.World.Nodes, cluster.World.Boot);
        for (int turn = 4; turn < 30; turn++, cluster.Pass(0.5))
            Append(4).ShouldBe($":{turn}");
        (Append(0), cluster.RoundTrips).ShouldBe((":30", roundTrips));

        string? Append(int node) => cluster.Run(node, "append log x", bucket: bucket);
    }

    [Fact]
    public void An_ordered_write_with_each_survives_the_loss_of_one_owner()
    {
        var cluster = new DistantCluster("east=3,west=2", nodes: 5);
        cluster.Kill(2);
        cluster.Pass(2);
        cluster.Run(0, "append log x", Quorums.Each).ShouldBe(":1");
        cluster.Get(4, "log", Local).ShouldBe("x");

        cluster.Kill(3);
        cluster.Pass(2);
        cluster.Run(0, "append log x", Quorums.Each).ShouldBeNull();
    }

    [Theory]
    [InlineData("east=3,west=3", new[] { 2, 5 }, true)]
    [InlineData("east=3,west=3,north=3", new[] { 2, 5, 8 }, true)]
    [InlineData("east=3,west=3", new[] { 4, 5 }, false)]
    [InlineData("east=3,west=2", new[] { 4 }, false)]
    public void Commands_and_transactions_with_each_need_only_a_majority_of_each_datacenter(string layout, int[] dead, bool isTaken)
    {
        var cluster = new DistantCluster(layout, DatacenterLayout.Of(layout)!.N);
        cluster.Kill(dead);
        cluster.Pass(3);

        cluster.Run(0, "append log x", Quorums.Each).ShouldBe(isTaken ? ":1" : null);
        (cluster.Transact(0, Each, "set a 1", "set b 2")?.Outcome).ShouldBe(isTaken ? null : KvOutcome.NotAttempted);
        cluster.Transact(0, Each, "get a", "get b").ShouldBeNull();
        if (isTaken)
            (cluster.Get(3, "log", Local), cluster.Get(3, "a", Local), cluster.Get(3, "b", Local)).ShouldBe(("x", "1", "2"));
        else
            cluster.Put(0, "k", Each with { Order = WriteOrder.Replace })!.Nodes.ShouldBe(dead.Select(node => $"node-{node + 1}"), ignoreOrder: true);
        cluster.Run(0, "append log y").ShouldBe(isTaken ? ":2" : ":1");
    }

    [Fact]
    public void The_receipt_of_a_write_counts_the_copies_of_all_datacenters_that_it_has_waited_for()
    {
        var cluster = new DistantCluster("east=3,west=2", nodes: 5);

        (QuorumReport each, QuorumReport local) = (cluster.Write(3, "a", Each).Value.Quorum!, cluster.Write(3, "b", Local).Value.Quorum!);

        (each.Needed, each.Got, local.Needed, local.Got).ShouldBe((4, 4, 2, 2));
    }

    [Fact]
    public void A_transaction_with_each_outlives_the_datacenter_that_has_most_replicas()
    {
        var cluster = new DistantCluster("east=3,west=2", nodes: 5);
        cluster.Transact(0, Each, "set a 1", "set b 1").ShouldBeNull();
        cluster.Ordered.Where(request => request.Task is CommitTask).Select(request => request.NeedsEachDatacenter).Distinct().ShouldBe([true]);
        cluster.Kill(0, 1, 2);
        cluster.Pass(3);
        cluster.Refound(3, 4);

        (cluster.Run(3, "append a x"), cluster.Run(4, "append b x")).ShouldBe((":2", ":2"));
        (cluster.Get(3, "a", Local), cluster.Get(3, "b", Local)).ShouldBe(("1x", "1x"));
    }

    [Fact]
    public void A_datacenter_is_added_and_removed_under_load()
    {
        var cluster = new DistantCluster(layout: null, nodes: 3, machines: 5);
        (SimNode[] west, int writes) = (cluster.World.Nodes[3..], 0);
        Load();
        foreach (SimNode node in west)
        {
            node.Member = node.Member with { Datacenter = "west" };
            cluster.World.Deployment.StartJoiner(node, cluster.World.Line.Newest);
        }

        cluster.Change(Load, [.. west.Select(node => new StagedChange(ChangeKind.Join, node.Id, node.Member)), Layout("east=3,west=2")]);
        for (int at = 1; at <= writes; at++)
            (cluster.Get(4, $"k{at}", Local), cluster.RoundTrips).ShouldBe(($"k{at}", 0));
        cluster.Change(Load, [.. west.Select(node => new StagedChange(ChangeKind.Leave, node.Id, null)), Layout("east=3")]);

        writes.ShouldBeGreaterThan(10);
        cluster.World.Ring.OwnersPerPartition.ShouldBe(3);

        void Load()
        {
            cluster.Put(++writes % 3, $"k{writes}", writes % 2 == 0 ? Local : RequestOptions.Default).ShouldBeNull();
            cluster.Get(0, $"k{writes}", Local).ShouldBe($"k{writes}");
            cluster.Run(writes % 3, "append log x").ShouldBe($":{writes}");
        }

        static StagedChange Layout(string text) => StagedChange.OfDatacenters(DatacenterLayout.Of(text)!);
    }

    [Fact]
    public void The_smaller_datacenter_continues_after_it_is_founded_again()
    {
        var cluster = new DistantCluster("east=3,west=2", nodes: 5);
        cluster.Run(0, "append log x", Quorums.Each).ShouldBe(":1");
        cluster.Kill(0, 1, 2);
        cluster.Pass(3);
        cluster.Refound(3, 4);

        $"{cluster.World.Line.Newest.Datacenters}".ShouldBe("west=2");
        cluster.Run(4, "append log x").ShouldBe(":2");
        cluster.Strong(3, StepKind.Put).ShouldNotBeNull();
    }

    [Fact]
    public void A_lost_disk_is_refilled_from_its_own_datacenter()
    {
        var cluster = new DistantCluster("east=2,west=2", nodes: 4);
        Enumerable.Range(0, 40).ShouldAllBe(key => cluster.Put(0, "k" + key, Each, null) == null);
        cluster.Far.Clear();
        cluster.Kill(3);
        cluster.World.Disks.Replace(cluster.World.Nodes[3]);
        cluster.World.Boot(cluster.World.Nodes[3]);
        cluster.Pass(15);

        cluster.Far.Where(message => message is ReplicaReadResponse { Object.IsEmpty: false } or ReplicaMergeRequest).ShouldBeEmpty();
        cluster.Kill(0, 1, 2);
        cluster.Pass(2);
        cluster.Get(3, "k7", RequestOptions.One).ShouldBe("k7");
    }

    [Theory]
    [InlineData(0, 400, 400)]
    [InlineData(1000, 1, 250)]
    public void Repair_between_datacenters_keeps_to_its_limit(long bytesPerSecond, int keysMin, int keysMax)
    {
        var cluster = new DistantCluster("east=1,west=1", nodes: 2, tune: node => node with
        {
            AntiEntropy = node.AntiEntropy with { FarBytesPerSecondMax = bytesPerSecond },
            Hints = node.Hints with { FarBytesPerSecondMax = bytesPerSecond },
        });
        cluster.Cut("west", seconds: 10);
        cluster.Pass(5);
        for (int key = 0; key < 400; key++)
            cluster.Put(0, $"k{key}", Local, new(new byte[500])).ShouldBeNull();

        ArrivedAfter(seconds: 25).ShouldBeInRange(keysMin, keysMax);
        ArrivedAfter(seconds: 300).ShouldBe(400);

        int ArrivedAfter(int seconds)
        {
            cluster.Pass(seconds);
            return Enumerable.Range(0, 400).Count(key => cluster.Get(1, $"k{key}", Local).Length > 0);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10_000)]
    public void The_pages_of_a_repair_keep_to_the_limit_unless_a_request_waits(long bytesPerSecond)
    {
        const int ValueBytes = 200_000;
        var cluster = new DistantCluster("east=2,west=1", nodes: 3, tune: node => node with
        {
            Replica = node.Replica with { Pages = node.Replica.Pages with { FarBytesPerSecondMax = bytesPerSecond } },
        });
        string[] items = [.. Enumerable.Repeat(new string('x', 2000), ValueBytes / 2000)];
        Enumerable.Range(0, 4).Select(key => Push(key, Each, items)).ShouldAllBe(error => error == null);
        cluster.Cut("west", seconds: 15);
        cluster.Pass(12);
        Enumerable.Range(0, 4).Select(key => Push(key, Local, items)).ShouldAllBe(error => error == null);

        ArrivedAfter(seconds: 25).ShouldBeInRange(bytesPerSecond == 0 ? 4 : 0, bytesPerSecond == 0 ? 4 : 1);
        long fetched = cluster.Far.OfType<PageFetchResponse>().Sum(page => page.Content.Length);
        fetched.ShouldBeInRange(1, bytesPerSecond == 0 ? long.MaxValue : 25 * bytesPerSecond);

        Push(3, Each, ["y"]);
        cluster.Pass(4);
        Push(3, Each, ["z"]).ShouldBeNull();
        ArrivedAfter(seconds: 120).ShouldBe(4);

        // A plain write, because a member gets the commands that it has missed from its log, which is no repair.
        KvError? Push(int key, RequestOptions options, string[] values) =>
            cluster.Put(0, $"k{key}", options, values.Aggregate(new Update(), static (update, value) => update.Push("", value)).ToPut());

        int ArrivedAfter(int seconds)
        {
            cluster.Pass(seconds);
            return Enumerable.Range(0, 4).Count(key => cluster.Get(2, $"k{key}", Local).Length > 2 * ValueBytes);
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(30)]
    [Trait(Tier.Name, Tier.Full)]
    public void A_write_sends_one_message_to_each_far_owner_whatever_the_size_of_the_datacenters(int size)
    {
        var cluster = new DistantCluster("east=3,west=3,north=3", nodes: 3 * size);
        cluster.Far.Clear();
        for (int node = 0; node < 9; node++)
            cluster.Put(node, $"k{node}", Local).ShouldBeNull();
        cluster.Pass(0.2);

        // Gossip and polls do not depend on writes.
        cluster.Far.Count(message => message.GetType().Namespace is not ("AkkaKv.Core.Membership" or "AkkaKv.Core.Topology")).ShouldBe(9 * 6 * 2);
    }
}
