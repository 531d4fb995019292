using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Transactions;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Ordering;

public sealed class InheritedIntentTests
{
    private static readonly StoreKey Stored = StoreKey.Of("db0", "k"u8);

    [Fact]
    public void A_SET_at_a_new_primary_waits_for_an_intent_that_only_other_owners_have()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        NodeId[] owners = LeaveIntentBehind(world);

        ulong set = world.Start(owners[1], OrderWorld.CommandOf("set k 7"));

        world.Reply<GatewayOperationResponse>(set).ShouldBeNull();
        world.Finish(set).ShouldBe("OK");
        world.Counted[Counter.IntentsSettled].ShouldBeGreaterThan(0);
        world.RunAll(owners[1], "get k", "get b").ShouldBe(["7", "0"]);
    }

    [Fact]
    public void Only_keys_that_may_have_an_intent_are_read_before_a_SET_and_only_until_it_is_settled()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        NodeId primary = LeaveIntentBehind(world)[1];
        ILookup<bool, StoreKey> sharesBit = Enumerable.Range(0, 5000).Select(at => StoreKey.Of("db0", EntryKey.FromText("db0", $"n{at}").Name.Span))
            .Where(key => world.Ring.PartitionOf(key) == world.Ring.PartitionOf(Stored))
            .ToLookup(key => IntentFilter.BitOf(key) == IntentFilter.BitOf(Stored));

        ReadsFirst(sharesBit[false].First()).ShouldBeFalse();
        world.Run(primary, "set k 7").ShouldBe("OK");
        world.Advance(TimeSpan.FromSeconds(5));

        sharesBit[true].Take(2).Select(ReadsFirst).ToArray().ShouldBe([true, false]);

        bool ReadsFirst(StoreKey key)
        {
            world.Trace.Clear();
            world.RunAll(primary, $"set {new EntryKey("db0", key.Name).NameText} 1").ShouldBe(["OK"]);
            return world.Trace.Exists(one => one.Message is OrderVoteRequest { Kind: VoteKind.Read } read && read.Key.Equals(key));
        }
    }

    // The intent of k misses the next primary, and that of b is delayed.
    private static NodeId[] LeaveIntentBehind(TestWorld world)
    {
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        world.RunAll(owners[0], "set k 0", "set b 0");
        var transaction = new TestTransaction(world, owners[0], "db0", number: 1);
        transaction.Run("incr k", "incr b");
        world.Loses = (_, to, message) =>
        {
            if (message is not AcceptsRequest batch || !Array.Exists(batch.Accepts, one => IsLost(to, one.Key)))
                return message is OrderVoteRequest vote && IsLost(to, vote.Key);
            if (Array.FindAll(batch.Accepts, one => !IsLost(to, one.Key)) is [_, ..] rest)
                world.Post(to, batch with { IsPart = true, Accepts = rest });
            return true;
        };
        transaction.Start(TransactionAction.Commit);
        owners.Select(owner => SiblingSetCodec.TryDecode(world.Stores[owner].Object(Stored), out SiblingSet set) && !set.Intent.IsEmpty)
            .ShouldBe([true, false, true]);
        world.Split(owners[0]);
        return owners;

        bool IsLost(Address to, StoreKey key) => key.Name.Span is [(byte)'b'] || (to.Node == owners[1] && key.Equals(Stored));
    }
}
