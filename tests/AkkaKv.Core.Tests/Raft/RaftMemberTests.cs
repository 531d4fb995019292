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
