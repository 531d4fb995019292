using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using static AkkaKv.Core.Tests.Ordering.OrderWorld;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class UnorderedTurnTests
{
    private static readonly RequestOptions OwnN = new(N: 2);

    private readonly TestWorld _world = Of(nodes: 5, choice: null, FormatLevels.Newest);

    [Theory]
    [InlineData(1, 1, 1)]
    [InlineData(2, 1, 1)]
    [InlineData(5, 2, 2)]
    public void The_waiting_commands_of_each_node_share_one_turn_and_one_write(int n, int r, int w)
    {
        Address holder = Hold(_world.Nodes[0]);
        ulong[] calls = [.. Enumerable.Range(0, 50).Select(at => Start(_world.Nodes[at % 5], "append k x", new(n, r, w)))];

        _world.Post(holder, new UnorderedHoldEnded());

        calls.Select(_world.Finish).ToArray().ShouldBe(Enumerable.Range(1, 50).Select(length => $"{length}"), ignoreOrder: true);
        _world.Counted[Counter.UnorderedWrites].ShouldBe(5);
    }

    [Fact]
    public void No_fallback_replaces_a_late_owner_that_alone_has_the_previous_write()
    {
        (NodeId[] owners, RequestOptions one) = (_world.OwnersOf(Key), new(N: 2, R: 1, W: 1));
        _world.Finish(Start(owners[0], "append k x", one)).ShouldBe("1");
        _world.Loses = (_, _, message) => message is ReplicaMergeRequest;
        _world.Finish(Start(owners[1], "append k x", one)).ShouldBe("2");

        FinishAfterDelay((from, message) => from.Node == owners[1] && message is ReplicaReadResponse, one).ShouldBe("3");
    }

    [Fact]
    public void With_fewer_than_W_owners_a_turn_reads_all_of_them()
    {
        (NodeId[] owners, RequestOptions all) = (_world.OwnersOf(Key), new(N: 4, R: 1, W: 4));
        _world.Split([owners[2]]);

        FinishAfterDelay((from, message) => from.Node == owners[1] && message is ReplicaReadResponse, all).ShouldBe("1");
    }

    [Fact]
    public void A_turn_lasts_until_W_owners_have_its_write() =>
        FinishAfterDelay((_, message) => message is ReplicaMergeRequest, new(N: 4, R: 3, W: 2)).ShouldBe("1");

    [Fact]
    public void A_silent_owner_refuses_commands_only_until_it_counts_as_unreachable()
    {
        (NodeId[] owners, RequestOptions one) = (_world.OwnersOf(Key), new(N: 2, R: 1, W: 1));
        _world.Loses = (from, _, message) => from.Node == owners[1] && message is ReplicaReadResponse;
        KvError error = _world.Wait<GatewayOperationResponse>(Start(owners[0], "append k x", one)).Result.Error.ShouldNotBeNull();
        (error.Outcome, error.Got).ShouldBe((KvOutcome.NotAttempted, 1));

        _world.Split([owners[1]]);

        _world.Finish(Start(owners[0], "append k x", one)).ShouldBe("1");
        _world.Finish(Start(owners[0], "append k x", new(N: 2, R: 2, W: 2))).ShouldBe("2");
    }

    [Fact]
    public void Commands_on_a_large_value_run_one_by_one()
    {
        NodeId node = _world.Nodes[0];
        _world.Finish(Start(node, "setrange k 99999 x", OwnN)).ShouldBe("100000");
        Address holder = Hold(node);
        ulong[] calls = [.. Enumerable.Range(0, 3).Select(_ => Start(node, "append k x", OwnN))];

        _world.Post(holder, new UnorderedHoldEnded());

        calls.Select(_world.Finish).ToArray().ShouldBe(["100001", "100002", "100003"]);
    }

    [Fact]
    public void With_a_W_of_1_one_client_of_a_minority_gets_a_lock()
    {
        NodeId[] side = [_world.OwnersOf(Key)[1], .. _world.Nodes.Except(_world.OwnersOf(Key))];
        _world.Split(side);

        ulong[] calls = [.. side.Select(node => Start(node, "setnx k v", new(W: 1)))];

        calls.Select(_world.Finish).ToArray().ShouldBe(["1", "0", "0"], ignoreOrder: true);
    }

    [Fact]
    public void A_turn_lasts_while_its_holder_is_heard_and_a_silent_holder_writes_nothing()
    {
        NodeId[] owners = _world.OwnersOf(Key);
        Address holder = Hold(owners[1]);
        _world.Advance(TimeSpan.FromSeconds(10));
        _world.Finish(Start(owners[2], "append k x", OwnN)).ShouldBe(nameof(KvOutcome.NotAttempted));

        _world.Loses = (from, _, message) => from == holder && message is TurnRequest;
        _world.Advance(TimeSpan.FromSeconds(4));
        _world.Finish(Start(owners[2], "append k x", OwnN)).ShouldBe("1");
        _world.Post(holder, new UnorderedWriteRequest(new PutRequest("late"u8.ToArray()), new Address(owners[1], ActorRole.Caller, 0)));

        _world.Heal().ShouldBe(["x"]);
    }

    [Fact]
    public void A_transaction_never_waits_for_a_key_that_sorts_before_one_of_its_own()
    {
        Hold(_world.Nodes[0]);
        (UnorderedWorkspace other, EntryKey later) = (WorkspaceOf(OwnN), EntryKey.FromText("db0", "z"));
        other.Add(later, _world.Wait<UnorderedHoldResponse>(_world.Ask(_world.Nodes[1], to => other.HoldOf(later, to))));

        RefusalOf(other).ShouldBe(TransactionErrors.Conflict);
    }

    [Fact]
    public void An_unordered_transaction_gets_no_key_of_a_bucket_that_refuses() =>
        RefusalOf(WorkspaceOf(RequestOptions.Default)).ShouldBe(TransactionErrors.Conflict);

    [Fact]
    public void A_commit_is_refused_only_if_no_write_can_have_had_an_effect()
    {
        UnorderedWorkspace.FailureOf([OrderErrors.NoTurn(), OrderErrors.NoTurn()]).ShouldBe(OrderErrors.NoTurn());
        UnorderedWorkspace.FailureOf([null, OrderErrors.NoTurn()])!.Outcome.ShouldBe(KvOutcome.Indeterminate);
    }

    [Fact]
    public void The_return_of_the_first_owner_ends_the_turn_at_the_second_and_moves_its_queue()
    {
        (NodeId first, NodeId client) = (_world.OwnersOf(Key)[0], _world.OwnersOf(Key)[2]);
        _world.Split([first]);
        Address holder = Hold(client);
        ulong waiting = Start(client, "append k x", OwnN);
        IsHeld(holder).ShouldBeTrue();

        _world.Loses = (_, _, _) => false;
        Array.ForEach([.. _world.Nodes.Where(node => node != first)], node => _world.Connect(node, first));

        (_world.Finish(waiting), IsHeld(holder)).ShouldBe(("1", false));
    }

    [Fact]
    public void An_owner_that_stops_passes_its_queue_on_when_its_last_turn_has_ended()
    {
        NodeId[] owners = _world.OwnersOf(Key);
        Address holder = Hold(owners[2]);
        _world.Wait<GatewayDrainResponse>(_world.Ask(owners[0], to => new GatewayDrainRequest(to))).ShouldBe(new(1));
        ulong waiting = Start(owners[1], "append k x", OwnN);
        _world.Advance(TimeSpan.FromMilliseconds(600));
        _world.Reply<GatewayOperationResponse>(waiting).ShouldBeNull();

        _world.Post(holder, new UnorderedHoldEnded());

        _world.Finish(waiting).ShouldBe("1");
        _world.Trace.Last(sent => sent.Message is TurnResponse { IsGranted: true }).From.Node.ShouldBe(owners[1]);
    }

    [Fact]
    public void A_short_command_on_a_long_string_needs_memory_for_the_string()
    {
        _world.Finish(Start(_world.Nodes[0], "setrange k 99999 x", OwnN)).ShouldBe("100000");
        _world.Trace.Clear();

        _world.Finish(Start(_world.Nodes[0], "append k x", OwnN)).ShouldBe("100001");

        _world.Trace.Select(sent => sent.Message).OfType<GetResponse>().First().Result.Error!.Code.ShouldBe(KvErrorCode.ObjectTooLarge);
        var effects = new LargeEffects();
        (effects.TryEnter(128 << 20), effects.TryEnter(1)).ShouldBe((true, false));
    }

    // The first owner appends, and must not reply while the late messages are under way.
    private string FinishAfterDelay(Func<Address, Message, bool> isLate, RequestOptions options)
    {
        List<(Address To, Message Message)> late = [];
        _world.Loses = (from, to, message) =>
        {
            if (isLate(from, message))
                late.Add((to, message));
            return isLate(from, message);
        };
        ulong call = Start(_world.OwnersOf(Key)[0], "append k x", options);
        _world.Advance(TimeSpan.FromMilliseconds(600));
        _world.Reply<GatewayOperationResponse>(call).ShouldBeNull();

        _world.Loses = (_, _, _) => false;
        late.ForEach(one => _world.Post(one.To, one.Message));
        return _world.Finish(call);
    }

    private bool IsHeld(Address holder) => _world.Wait<UnorderedCheckResponse>(_world.Ask(holder, to => new UnorderedCheckRequest(to))).IsHeld;

    private static UnorderedWorkspace WorkspaceOf(RequestOptions options) => new(AttemptPath.WithoutMajority, options, 1 << 20, 1 << 20);

    private KvError? RefusalOf(UnorderedWorkspace workspace) =>
        _world.Wait<GatewayOperationResponse>(_world.Ask(_world.Nodes[1], to => workspace.HoldOf(Key, to))).Result.Error;

    private Address Hold(NodeId node) =>
        _world.Wait<UnorderedHoldResponse>(_world.Ask(node, to => WorkspaceOf(OwnN).HoldOf(Key, to))).Coordinator;

    private ulong Start(NodeId node, string line, RequestOptions options) =>
        _world.Ask(node, caller => new GatewayOperationRequest(Key, CommandOf(line), options, caller));
}
