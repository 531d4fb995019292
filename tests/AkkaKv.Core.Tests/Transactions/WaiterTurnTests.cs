using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Transactions;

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

        Begin().Commit($"llen {second}", $"rpush {first} x", $"rpush {second} y");

        waiter.Ready.ShouldBe(ready);
    }

    [Theory]
    [InlineData("db0")]
    [InlineData("strong:db16")]
    public void The_source_of_a_move_serves_all_its_clients_before_the_target_and_the_writer_waits_for_both(string bucket)
    {
        _bucket = bucket;
        TestTransaction[] movers = [Begin().Block("lindex a 0", "- b"), Begin().Block("lindex a 0", "- b")];
        TestTransaction both = Begin().Block("lpop b", "lpop a"), last = Begin().Block("lpop b");

        TestTransaction writer = Begin().Start(TransactionAction.Execute, "rpush a x x y");
        foreach (TestTransaction mover in movers)
        {
            mover.Ready.ShouldBe(0);
            mover.Commit("lpop a", "rpush b x");
        }

        (both.Ready, last.HasResponse).ShouldBe((1, false));
        both.Execute("lpop a").ShouldBe("y");
        (last.Ready, writer.HasResponse).ShouldBe((0, false));
        last.Execute("lpop b").ShouldBe("x");
        writer.HasResponse.ShouldBeTrue();
    }

    [Fact]
    public void A_key_that_gets_no_turn_serves_its_clients_by_itself()
    {
        TestTransaction waiter = Begin().Block("lpop a", "lpop b");
        _world.Loses = (_, _, message) => TestTransaction.VerbSentBy(message) == TransactionVerb.Serve;

        Begin().Commit("rpush b x", "incr n");

        waiter.Ready.ShouldBe(1);
    }

    private TestTransaction Begin() => new(_world, _world.Nodes[_attempts % 3], _bucket, ++_attempts);
}
