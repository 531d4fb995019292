using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Tests.Raft;

/// <summary>Rules whose failure needs a sequence of faults that random runs hardly draw.</summary>
public sealed class RaftMemberTests
{
    private static readonly EntryId Last = new(Term: 2, Index: 5);

    [Fact]
    public void An_admission_of_an_earlier_process_admits_no_member()
    {
        RaftMember member = Open(isRecovering: true);

        Pass(member, new Heartbeat(Term: 2, Round: 1, Last.Index, NeedsResponse: false) { Admission = new(member.Incarnation + 2, Last.Index) });
        member.IsRecovering.ShouldBeTrue();

        Pass(member, new Heartbeat(Term: 2, Round: 1, Last.Index, NeedsResponse: false) { Admission = new(member.Incarnation, Last.Index) });
        member.IsRecovering.ShouldBeFalse();
    }

    [Fact]
    public void A_vote_leaves_only_after_the_sync_of_its_term()
    {
        RaftMember member = Open(isRecovering: false);
        SaveState save = Pass(member, new VoteRequest(Term: 3, Attempt: 1, Last, IsPreVote: false, IsRecovering: false))
            .ShouldHaveSingleItem().ShouldBeOfType<SaveState>();

        member.OnStored(writtenTicket: save.Ticket, syncedTicket: 0);
        member.EndPass().ShouldBeEmpty();

        member.OnStored(save.Ticket, save.Ticket);
        member.EndPass().ShouldHaveSingleItem().ShouldBeOfType<SendMessage>().Message.ShouldBeOfType<VoteResponse>().IsGranted.ShouldBeTrue();
    }

    [Fact]
    public void A_member_that_copies_a_snapshot_still_refuses_a_shorter_log()
    {
        RaftMember member = Open(isRecovering: false);
        Pass(member, new SnapshotRequest(Term: 2, Round: 1, new LogPrefix(new EntryId(2, 90)))).OfType<CopySnapshot>().ShouldHaveSingleItem();
        SaveState save = Pass(member, new VoteRequest(Term: 3, Attempt: 1, new EntryId(2, 4), IsPreVote: false, IsRecovering: false))
            .OfType<SaveState>().Single();

        member.OnStored(save.Ticket, save.Ticket);
        member.EndPass().OfType<SendMessage>().Single().Message.ShouldBeOfType<VoteResponse>().IsGranted.ShouldBeFalse();
    }

    [Fact]
    public void A_recovering_member_asks_a_leader_that_only_reports_a_commit()
    {
        RaftMember member = Open(isRecovering: true);
        member.OnStored(writtenTicket: 1, syncedTicket: 1);
        Pass(member, new Heartbeat(Term: 2, Round: 1, Last.Index, NeedsResponse: false));

        member.BeginPass(member.Deadline.ShouldNotBeNull());
        member.EndPass().ShouldHaveSingleItem().ShouldBe(new SendMessage(To: 0, new LeaderQuery(Term: 2)));
    }

    [Fact]
    public void A_member_accepts_no_message_that_would_break_its_invariants()
    {
        RaftMember member = Open(isRecovering: false);
        Pass(member, Append(Last, Entry(2, 6, EntryKind.Seal)));

        member.Accepts(from: 0, Append(new(2, 6), Entry(2, 7, EntryKind.NoOp))).ShouldBeTrue();
        member.Accepts(from: 0, Append(new(2, 6), Entry(2, 7))).ShouldBeFalse("data follows the seal");
        member.Accepts(from: 0, Append(new(2, 6), Entry(2, 8, EntryKind.NoOp))).ShouldBeFalse("the entries have a gap");
        member.Accepts(from: 0, Append(new(2, 6), Entry(3, 7, EntryKind.NoOp))).ShouldBeFalse("the entry is of a later term");
        member.Accepts(from: 0, new SnapshotRequest(2, Round: 1, new LogPrefix(new(3, 90)))).ShouldBeFalse("so is the prefix");
        member.Accepts(from: 2, Append(new(2, 6))).ShouldBeFalse("the term has another leader");
        member.Accepts(from: -1, new LeaderQuery(2)).ShouldBeFalse("the sender is no member");
    }

    [Fact]
    public void A_follower_with_a_full_tail_takes_entries_again_once_it_has_applied_the_committed_ones()
    {
        RaftMember member = Open(isRecovering: false);
        LogEntry large = new(new EntryId(2, 6), EntryKind.Data, new byte[32 << 20], Outcomes: []);
        ulong ticket = Pass(member, Append(Last, large)).OfType<SaveEntries>().Single().Ticket;
        AppendRequest next = Append(large.Id, Entry(2, 7)) with { Commit = 6 };

        Pass(member, new Heartbeat(Term: 2, Round: 1, Commit: 6, NeedsResponse: false));
        Pass(member, next);
        member.Log.Last.Index.ShouldBe(6);

        member.OnStored(ticket, ticket);
        member.OnApplied(6);
        Pass(member, next);
        member.Log.Last.Index.ShouldBe(7);
    }

    [Fact]
    public void The_only_living_voter_leads_in_the_estimated_term_and_commits_alone()
    {
        RaftMember member = Open(isRecovering: false);

        member.OnDead(0b101);
        Settle(member);

        member.Leader.ShouldNotBeNull();
        (member.Term, member.Log.Commit).ShouldBe((1000UL, 6L));
        member.Accepts(from: 0, new LeaderQuery(2000)).ShouldBeFalse();
    }

    [Fact]
    public void A_leader_at_or_below_a_floor_continues_above_it()
    {
        RaftMember member = Open(isRecovering: false);
        member.OnDead(0b101);
        Settle(member);

        member.RaiseTerm(floor: 1000);
        Settle(member);

        member.Leader.ShouldNotBeNull();
        member.Term.ShouldBe(1001UL);
    }

    private static LogEntry Entry(ulong term, long index, EntryKind kind = EntryKind.Data) => new(new(term, index), kind, default, []);

    private static AppendRequest Append(EntryId previous, params LogEntry[] entries) => new(Term: 2, Round: 1, previous, entries, Last.Index);

    // Makes passes with a disk that syncs each write at once.
    private static void Settle(RaftMember member)
    {
        while (member.EndPass().OfType<StoreWrite>().LastOrDefault() is { } write)
            member.OnStored(write.Ticket, write.Ticket);
    }

    private static RaftMember Open(bool isRecovering)
    {
        var stored = new StoredLog(new HardState(Term: 2, isRecovering), new LogPrefix(Last), Tail: []);
        var member = new RaftMember(new RaftOptions(Self: 1, Voters: 3), stored, new RandomSource(1), estimateTerm: () => 1000);
        member.OnReachable(0b111);
        return member;
    }

    private static RaftEffect[] Pass(RaftMember member, RaftMessage message)
    {
        member.Receive(from: 0, message);
        return [.. member.EndPass()];
    }
}
