using AkkaKv.Api;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed class LockWaitTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 4);
    private readonly int[] _nodes;

    public LockWaitTests() => _nodes = _world.Ranked();

    public static TheoryData<int> Ranks => [0, 2, 3];

    [Theory]
    [MemberData(nameof(Ranks))]
    public void Waiters_cause_no_entries_and_a_release_wakes_only_the_next(int rank)
    {
        Acquire("holder");
        ulong first = Queue(rank, "first"), second = Queue(rank, "second");
        _world.Trace.Clear();
        _world.Advance(TimeSpan.FromSeconds(3));
        _world.Trace.Count(sent => OrderWorld.IsAppend(sent.Message) || sent.Message is RegisterResponse).ShouldBe(0);

        Release("holder");

        (HasTurn(first), _world.Reply<RegisterResponse>(second), Acquire("first")).ShouldBe((true, null, true));
    }

    [Theory]
    [MemberData(nameof(Ranks))]
    public void The_end_of_a_lease_wakes_its_waiter(int rank)
    {
        Acquire("holder", seconds: 1);
        ulong wait = Queue(rank, "waiter");
        _world.Advance(TimeSpan.FromSeconds(1));
        _world.Reply<RegisterResponse>(wait).ShouldBeNull();


        // The lease is one percent longer at the leader, which looks at its sleepers every 20 ms.
        _world.Advance(TimeSpan.FromMilliseconds(10 + 20));

        HasTurn(wait).ShouldBeTrue();
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public void A_wait_survives_the_loss_of_the_leader(int rank)
    {
        Acquire("holder");
        ulong wait = Queue(rank, "waiter");
        _world.Split(_world.Nodes[_nodes[0]]);
        _world.Advance(TimeSpan.FromSeconds(1));

        Release("holder");

        HasTurn(wait).ShouldBeTrue();
    }

    [Fact]
    public void An_abandoned_waiter_gets_no_lease_and_delays_the_next_only_for_its_place()
    {
        Acquire("holder");
        Queue(2, "gone");
        _world.Advance(TimeSpan.FromSeconds(3));
        ulong wait = Queue(2, "next");
        Release("holder");

        _world.Advance(TimeSpan.FromSeconds(2.1));

        (HasTurn(wait), Acquire("next"), _world.RequestsUnderWay).ShouldBe((true, true, 0));
    }

    [Theory]
    [MemberData(nameof(Ranks))]
    public void A_wait_ends_after_its_time_and_at_once_for_a_free_lock(int rank)
    {
        HasTurn(_world.Start(_nodes[rank], [Wait(owner: null)])).ShouldBeTrue();
        Acquire("holder");
        ulong wait = Queue(rank, "waiter");

        _world.Advance(TimeSpan.FromSeconds(4));

        _world.TakeReply<RegisterResponse>(wait).Result.Value.Steps[0].Holder.ShouldBe("holder");
    }

    [Fact]
    public void Invalid_waits_and_those_before_the_founding_are_refused()
    {
        _world.Execute(0, Wait("a") with { WaitTime = TimeSpan.MaxValue }).Error!.Detail.ShouldContain("at most 5 s");
        _world.Await(_world.Start(0, [Wait("a"), Put("b")])).Error!.Detail.ShouldContain("only step");
        _world.Execute(0, Wait("a") with { Kind = StepKind.Release }).Error!.Detail.ShouldContain("WaitTime");
        _world.Execute(0, Wait("")).Error!.Detail.ShouldContain("owner");
        new TestWorld(votes: true).Execute(0, Wait("a")).Error!.Detail.ShouldContain("founders");
    }

    private static StrongStep Wait(string? owner) => Step(StepKind.Inspect) with { Owner = owner, WaitTime = TimeSpan.FromSeconds(4) };

    private bool Acquire(string owner, int seconds = 60) =>
        _world.Execute(_nodes[1], Step(StepKind.Acquire) with { Owner = owner, Lease = TimeSpan.FromSeconds(seconds), Waits = true }).Value.Succeeded;

    private void Release(string owner) => _world.Execute(_nodes[1], Step(StepKind.Release) with { Owner = owner });

    private ulong Queue(int rank, string owner)
    {
        Acquire(owner).ShouldBeFalse();
        return _world.Start(_nodes[rank], [Wait(owner)]);
    }

    private bool HasTurn(ulong wait) => _world.TakeReply<RegisterResponse>(wait).Result.Value.Steps[0] is { Holder: null, Waiters: 0 };
}
