using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;

namespace AkkaKv.Core.Tests.Transactions;

public sealed class TransactionCostTests
{
    [Theory]
    [InlineData(2)]
    [InlineData(10)]
    [InlineData(100)]
    public void A_transaction_writes_each_key_twice_and_its_messages_do_not_grow_with_its_keys(int keys)
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        (var programs, NodeId primary) = (new TestPrograms(world), world.CandidatesOf(OrderWorld.Key)[0]);
        string script = string.Join(';', Enumerable.Range(0, keys).Select(at => $"!set key{at} value"));
        programs.Run(primary, script);
        programs.Run(primary, script);
        world.SplitsSteps = false;
        world.Trace.Clear();

        programs.Run(primary, script);

        // The rounds: the intents with the staged record, the decision, and the new values. Each has a batch and its votes for two owners.
        world.Trace.Count(sent => sent.Message is StoreWriteRequest).ShouldBe(3 * ((2 * keys) + 2));
        world.Trace.Count(sent => sent.Message is StepsRequest).ShouldBe(3);
        world.Trace.Count(sent => sent.From.Node != sent.To.Node).ShouldBe(3 * 2 * 2);
        world.Trace.Where(sent => sent.From.Node != sent.To.Node).ShouldAllBe(sent => sent.Message is AcceptsRequest || sent.Message is AcceptsResponse);
    }
}
