using AkkaKv.Api;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Tests.Directories;

/// <summary>Node a of three, which is the ticket server and has an assigned worker number.</summary>
public sealed class DirectoryActorTests
{
    private const ulong Directory = 7;
    private const long Ahead = 1_000_000_000;

    private static readonly NodeId A = new("a");
    private static readonly NodeId B = new("b");
    private static readonly NodeId C = new("c");
    private static readonly IdOptions Ids = new() { TicketNodes = [A], Worker = 1 };
    private static readonly ClusterConfiguration Cluster =
        new(2, 1, 4, 3, [.. new[] { A, B, C }.Select(node => new RingMember(node, 1, "") { StoreId = Directory })]);

    private static readonly DirectoryTable LaterMark = DirectoryTable.Empty with { Marks = [new(A, Directory, 2, 0, [new(1, 50)])] };

    private SingleActor _actor;
    private int _answeredWrites;
    private bool _isDiskFull;

    public DirectoryActorTests() => _actor = Start(Ids, increment: null);

    private DirectoryTable Published => DirectoryCodec.DecodeTable(_actor.SentOf<DirectoryReport>().Last().Table)!;

    private CeilingChanged Ceiling => _actor.SentOf<CeilingChanged>().Last();

    [Theory]
    [InlineData(DirectoryTraits.Checked, DirectoryStage.ToReplace)]
    [InlineData(DirectoryTraits.Checked | DirectoryTraits.Refilling, DirectoryStage.ToKeep)]
    [InlineData(DirectoryTraits.Checked | DirectoryTraits.Outdated, DirectoryStage.ToKeep)]
    [InlineData(DirectoryTraits.Checked | DirectoryTraits.LacksVotes, DirectoryStage.ToKeep)]
    [InlineData(DirectoryTraits.None, DirectoryStage.Outdated)]
    public void Data_is_given_up_only_beside_a_current_majority(DirectoryTraits ofC, DirectoryStage expected)
    {
        Hear(C, DirectoryTable.Empty, ofC);
        Hear(B, LaterMark);
        _actor.SentOf<DirectoryJudged>().Last().Stage.ShouldBe(expected);
        _actor.SentOf<PeersAdmitted>().ShouldBeEmpty();
    }

    [Fact]
    public void Two_outdated_owners_keep_their_data_beside_a_current_majority()
    {
        RingMember[] five = [.. "abcde".Select(name => new RingMember(new($"{name}"), 1, "") { StoreId = Directory })];
        var view = new DirectoryView(A, new ClusterConfiguration(2, 1, 64, 3, five), new DirectoryPeers());
        foreach (DirectoryPeer peer in view.Others)
        {
            DirectoryTraits traits = DirectoryTraits.Checked | (peer.Node == B ? DirectoryTraits.Outdated : DirectoryTraits.None);
            (peer.IsConnected, peer.IsFresh, peer.Report) = (true, true, new(peer.Node, Directory, 2, traits, default));
        }

        view.Verdict([]).ShouldBe(DirectoryStage.ToKeep, "a write may be on both of them, and not on the third owner");
    }

    [Theory]
    [InlineData(1, DirectoryStage.ToKeep)]
    [InlineData(2, DirectoryStage.ToReplace)]
    public void The_only_copy_of_a_bucket_is_kept(int n, DirectoryStage expected)
    {
        var view = new DirectoryView(A, Cluster, new DirectoryPeers());
        foreach (DirectoryPeer peer in view.Others)
            (peer.IsConnected, peer.IsFresh, peer.Report) = (true, true, new(peer.Node, Directory, 2, DirectoryTraits.Checked, default));
        view.Verdict([n]).ShouldBe(expected);
    }

    [Fact]
    public void A_node_with_a_full_disk_joins_its_peers_and_publishes_nothing_of_its_own()
    {
        _isDiskFull = true;
        HearBoth(DirectoryTable.Empty);
        _actor.SentOf<PeerConnected>().Count().ShouldBe(2);
        (Published.Marks.Count, Published.Claims.Count).ShouldBe((0, 0));
    }

    [Fact]
    public void A_ceiling_counts_once_a_majority_has_stored_it_and_blocks_below_it_need_no_message()
    {
        HearBoth(DirectoryTable.Empty);
        Ceiling.Ceiling.ShouldBe(0);
        Hear(B, Published);
        Ceiling.Ceiling.ShouldBe(1 + Ahead);

        _actor.Sent.RemoveAll(sent => sent.To.Node != A);
        for (long next = 10_000; next < Ahead / 2; next += Ahead / 100)
            Receive(new CounterAdvanced(CounterKind.Tickets, next));
        _actor.Sent.ShouldAllBe(sent => sent.To.Node == A);
        Receive(new CounterAdvanced(CounterKind.Tickets, Ahead));
        Published.Claims.Single().Ceiling.ShouldBe(2 * Ahead);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("former")]
    public void A_counter_continues_above_its_predecessor_whose_claim_is_then_dropped(string predecessor)
    {
        HearBoth(DirectoryTable.Empty with { Claims = [new(new(predecessor), CounterKind.Tickets, Directory: 6, 1, 0, Ceiling: 500)] });
        Hear(B, Published);
        Ceiling.ShouldBe(new(500, 500 + Ahead, null));
        Published.Claims.Count.ShouldBe(1);
    }

    [Fact]
    public void A_second_ticket_server_refuses_until_the_first_has_given_its_numbers_up()
    {
        var first = new CounterClaim(B, CounterKind.Tickets, Directory, 1, 0, Ceiling: 500);
        HearBoth(DirectoryTable.Empty with { Claims = [first] });
        Ceiling.Obstacle.ShouldNotBeNull().Detail.ShouldContain("set Ids:TicketsFrom to 500");
        Hear(B, DirectoryTable.Empty with { Claims = [first with { Step = 0, Ceiling = 501, Retired = 40 }] });
        Hear(B, Published);
        Ceiling.ShouldBe(new(40, 40 + Ahead, null));
    }

    [Theory]
    [InlineData(3, 1, true)]
    [InlineData(2, 0, true)]
    [InlineData(3, 0, false)]
    [InlineData(5, 1, false)]
    public void A_counter_with_a_new_n_continues_by_itself_if_it_knows_all_earlier_counters(long n, long retiredByC, bool continues)
    {
        _actor = Start(new() { IncrementNodes = 6 }, new CounterMark(n, Index: 0, Bound: 70));
        var ofB = new CounterClaim(B, CounterKind.Increment, Directory, Step: 6, Index: 1, Ceiling: 501) { Retired = 400 };
        HearBoth(DirectoryTable.Empty with { Claims = [ofB, ofB with { Node = C, Index = 2, Retired = retiredByC }] });
        Hear(B, Published);

        if (continues)
            Ceiling.ShouldBe(new(400, 400 + (6 * Ahead), null));
        else
            (Ceiling.Ceiling, Ceiling.Obstacle!.Detail.Contains("set Ids:IncrementFrom", StringComparison.Ordinal)).ShouldBe((0, true));
    }

    [Fact]
    public void An_assigned_worker_number_continues_after_the_ids_of_the_lost_directory()
    {
        Hear(B, DirectoryTable.Empty with { Marks = [new(A, Directory: 6, Epoch: 1, 0, [new(1, 1)]) { IdMillis = 99 }] });
        _actor.Sent.ShouldContain((IdAddresses.Snowflake(A), new FloorsRaised(new NumberFloors(0, 0, 99))));
    }

    [Fact]
    public void A_node_that_sees_a_loss_votes_only_once_the_others_have_the_floor()
    {
        Hear(B, DirectoryTable.Empty, DirectoryTraits.LacksVotes);
        Published.Loss.Round.ShouldBe(0UL);
        Hear(C, DirectoryTable.Empty, DirectoryTraits.LacksVotes);
        _actor.SentOf<FloorAwaited>().Last().Members.ShouldBe([B, C]);
        HearBoth(Published);
        _actor.SentOf<FloorAwaited>().Last().Members.ShouldBeEmpty();
    }

    [Fact]
    public void Members_that_are_declared_dead_count_as_lost_copies()
    {
        Receive(new ConfigurationResponse(Cluster with { Phase = TopologyPhase.WriteBothReadOld, Next = [Cluster.Members[0]], Gone = [B, C] }));
        _actor.SentOf<CopiesLost>().Single().Loss.Partitions.ShouldBe([0, 1, 2, 3]);
        _actor.SentOf<FloorsRaised>().Count().ShouldBe(2, "the logs and the histories get the floors");
    }

    private static SingleActor Start(IdOptions ids, CounterMark? increment)
    {
        var actor = new SingleActor(A, ActorRole.Directories, new DirectoryActor(new(), Cluster, Directory, ids, gateways: 1));
        foreach (FactReadRequest read in actor.SentOf<FactReadRequest>().ToArray())
        {
            actor.Receive(new FactReadResponse(read.Ticket, read.Name switch
            {
                RecoveryActor.FactName => BitConverter.GetBytes(Directory),
                CounterOptions.IncrementFact when increment is not null => increment.Encode(),
                _ => default,
            }));
        }

        return actor;
    }

    private void HearBoth(DirectoryTable table)
    {
        Hear(B, table);
        Hear(C, table);
    }

    private void Hear(NodeId peer, DirectoryTable table, DirectoryTraits traits = DirectoryTraits.Checked)
    {
        Receive(new PeerConnected(peer));
        Receive(new DirectoryReport(peer, Directory, Cluster.Epoch, traits, DirectoryCodec.Encode(table)) { Admits = true });
    }

    private void Receive(Message message)
    {
        _actor.Receive(message);
        for (; _answeredWrites < _actor.SentOf<FactWriteRequest>().Count(); _answeredWrites++)
            _actor.Receive(new FactWriteResponse(0, !_isDiskFull));
    }
}
