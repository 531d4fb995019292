using AkkaKv.Core.Gateway;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Origins;

public sealed class WaiterTurnTests
{
    private readonly TestWorld _world = OrderWorld.Of(3);
    private string _bucket = "db0";
    private ulong _attempts;

    [Theory]
    [InlineData("db0", "a", "b", 0)]
    [InlineData("db0", "b", "a", 1)]
    [InlineData("strong:db16", "a", "b", 0)]
    [InlineData("strong:db16", "b", "a", 1)]
    public void The_key_that_a_transaction_writes_first_is_served_first(string bucket, string first, string second, int ready)
    {
        _bucket = bucket;
        TestTransaction waiter = Begin().Block("lpop a", "lpop b");

        Begin().Commit($"rpush {first} x", $"rpush {second} y");

        waiter.Ready.ShouldBe(ready);
    }

    [Theory]
    [InlineData("db0")]
    [InlineData("strong:db16")]
    public void The_clients_of_a_moves_source_and_of_its_target_are_served_in_their_order(string bucket)
    {
        _bucket = bucket;
        TestTransaction[] movers = [Begin().Block("lindex a 0", "- b"), Begin().Block("lindex a 0", "- b")];
        TestTransaction[] takers = [Begin().Block("lpop b"), Begin().Block("lpop b")];

        Begin().Execute("rpush a 0 1").ShouldBe("2");

        for (int turn = 0; turn < 2; turn++)
        {
            (movers[turn].Ready, takers[turn].HasResponse).ShouldBe((0, false));
            movers[turn].Commit("lpop a", $"rpush b {turn}").ShouldBe($"{turn},1");
            (takers[turn].Ready, takers[turn].Execute("lpop b")).ShouldBe((0, $"{turn}"));
        }
    }

    [Fact]
    public void A_client_of_two_keys_gets_the_rest_of_the_first_one_and_no_command_comes_between()
    {
        TestTransaction first = Begin().Block("lpop high"), second = Begin().Block("lpop high", "lpop low");

        Begin().Commit("rpush high a b", "rpush low c");
        ulong later = _world.StartAll(_world.Nodes[0], "lpop low");

        (second.HasResponse, _world.Reply<GatewayRunResponse>(later)).ShouldBe((false, null));
        (first.Ready, first.Execute("lpop high")).ShouldBe((0, "a"));
        (second.Ready, second.Execute("lpop high")).ShouldBe((0, "b"));
        _world.FinishAll(later).ShouldBe(["c"]);
    }

    [Fact]
    public void Plain_queues_are_served_side_by_side()
    {
        TestTransaction[] workers = [Begin().Block("lpop a"), Begin().Block("lpop b")];

        Begin().Commit("rpush a x", "rpush b y");

        workers.ShouldAllBe(worker => worker.HasResponse);
    }

    private TestTransaction Begin() => new(_world, _world.Nodes[_attempts % 3], _bucket, ++_attempts);
}
