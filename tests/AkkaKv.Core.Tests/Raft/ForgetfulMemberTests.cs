using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Tests.Raft;

/// <summary>Elections after one power cut of a member that acknowledges entries before it syncs them.</summary>
/// <remarks>Member 0 has led, and has lost an acknowledged entry. Member 1 has that entry, and member 2 has missed it.</remarks>
public sealed class ForgetfulMemberTests
{
    private const int Restarted = 0, Holder = 1, Lagging = 2;

    private static readonly EntryId Synced = new(Term: 2, Index: 5);
    private static readonly LogEntry Acknowledged = new(new(Term: 2, Index: 6), EntryKind.Data, Body: default, Outcomes: []);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    private readonly List<(int From, SendMessage Send)> _inFlight = [];
    private RaftMember[] _members = [];
    private TimeSpan _now;

    // It gets no message and makes no pass.
    private int? _stopped;

    // The direction of a link that loses all messages.
    private (int From, int To)? _cut;

    private RaftMember? Leader => Array.Find(_members, static member => member.Leader is not null);

    [Theory]
    [InlineData(true, 9)]
    [InlineData(false, 2)]
    public void An_acknowledged_entry_survives_while_its_holder_is_slow_or_connecting(bool isReachable, int seconds)
    {
        Open(isForgetful: true);
        Stop(Holder, isReachable);
        Run(TimeSpan.FromSeconds(seconds));

        Continue();
        Run(TimeSpan.FromSeconds(1));

        Leader.ShouldBe(_members[Holder]);
        _members.ShouldAllBe(member => member.Log.Contains(Acknowledged.Id) && member.Log.Commit > Acknowledged.Id.Index);
    }

    [Fact]
    public void A_member_that_hides_its_power_cut_loses_that_entry()
    {
        Open(isForgetful: false);
        Stop(Holder, isReachable: true);
        Run(TimeSpan.FromSeconds(1));

        Continue();
        Run(TimeSpan.FromSeconds(1));

        _members.ShouldAllBe(member => !member.Log.Contains(Acknowledged.Id));
    }

    [Theory]
    [InlineData(true, 11)]
    [InlineData(false, 4)]
    public void The_others_continue_without_a_holder_that_stays_away(bool isReachable, int seconds)
    {
        Open(isForgetful: true);
        Stop(Holder, isReachable);

        Run(TimeSpan.FromSeconds(seconds));

        Leader.ShouldNotBeNull().Log.Commit.ShouldBeGreaterThan(Synced.Index);
    }

    [Fact]
    public void No_election_waits_when_all_voters_answer_or_when_the_member_has_caught_up()
    {
        Open(isForgetful: true);
        Run(20 * Step);
        Leader.ShouldBe(_members[Holder]);
        Run(TimeSpan.FromSeconds(1));
        _members.ShouldAllBe(member => member.Deadline == null);

        Stop(Holder, isReachable: false);
        Run(20 * Step);

        _members.ShouldContain(member => member.Leader != null && member != _members[Holder]);
    }

    [Fact]
    public void A_majority_without_the_forgetful_member_waits_for_no_other()
    {
        Open(isForgetful: true);
        Stop(Restarted, isReachable: true);

        Run(20 * Step);

        Leader.ShouldBe(_members[Holder]);
    }

    [Fact]
    public void The_holder_does_not_wait_for_a_voter_that_cannot_hear_it_but_has_shown_a_shorter_log()
    {
        Open(isForgetful: true);
        _cut = (Holder, Lagging);

        Run(TimeSpan.FromSeconds(1));

        Leader.ShouldBe(_members[Holder]);
    }

    [Fact]
    public void An_unreachable_voter_that_has_shown_a_longer_log_is_awaited_like_a_reachable_one()
    {
        Open(isForgetful: true);
        Run(Step);
        Stop(Holder, isReachable: false);
        Run(TimeSpan.FromSeconds(9));

        Continue();
        Run(TimeSpan.FromSeconds(1));

        Leader.ShouldBe(_members[Holder]);
    }

    private void Open(bool isForgetful)
    {
        _members = [.. new[] { Restarted, Holder, Lagging }.Select(rank => new RaftMember(
            new RaftOptions(rank, Voters: 3),
            new StoredLog(new HardState(Term: 2, IsRecovering: false), new LogPrefix(Synced), rank == Holder ? [Acknowledged] : [])
            {
                IsForgetful = isForgetful && rank == Restarted,
            },
            new RandomSource((ulong)rank + 1),
            estimateTerm: () => 1000))];
        Continue();
    }

    private void Stop(int rank, bool isReachable)
    {
        _stopped = rank;
        Array.ForEach(_members, member => member.OnReachable(isReachable ? 0b111 : 0b111 & ~(1u << rank)));
    }

    private void Continue()
    {
        _stopped = null;
        Array.ForEach(_members, static member => member.OnReachable(0b111));
    }

    // Each message takes one step, and so does each sync.
    private void Run(TimeSpan time)
    {
        for (TimeSpan end = _now + time; _now < end; _now += Step)
        {
            (int From, SendMessage Send)[] arrived = [.. _inFlight];
            _inFlight.Clear();
            foreach ((int rank, RaftMember member) in _members.Index().Where(one => one.Index != _stopped))
            {
                member.BeginPass(_now);
                foreach ((int from, SendMessage send) in arrived.Where(one => one.Send.To == rank && _cut != (one.From, rank)))
                    member.Receive(from, send.Message);
                RaftEffect[] effects = [.. member.EndPass()];
                _inFlight.AddRange(effects.OfType<SendMessage>().Select(send => (rank, send)));
                if (effects.OfType<StoreWrite>().LastOrDefault() is { } write)
                    member.OnStored(write.Ticket, write.Ticket);
            }
        }
    }
}
