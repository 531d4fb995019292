using System.Buffers;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Core.Tests.Origins;

public sealed class ClusterSizeTests(ITestOutputHelper output)
{
    [Fact]
    public void An_operation_takes_the_same_messages_and_bytes_on_9_and_on_100_nodes()
    {
        (int Messages, int Bytes)[] few = CostsOf(nodes: 9), many = CostsOf(nodes: 100);

        output.WriteLine($"SET, GET, put: {string.Join(", ", few)} on 9 nodes; {string.Join(", ", many)} on 100");
        many.Select(cost => cost.Messages).ShouldBe(few.Select(cost => cost.Messages));
        many.Select(cost => cost.Messages).ShouldBe([8, 6, 20]);

        // Two messages name a node, which has up to two more digits.
        many.Zip(few).ShouldAllBe(pair => pair.First.Bytes <= pair.Second.Bytes + 4);
    }

    // Through a node that is no owner, as most nodes of a large cluster are.
    private static (int, int)[] CostsOf(int nodes)
    {
        TestWorld world = OrderWorld.Of(nodes);
        (NodeId client, string value) = (world.Nodes.Except(world.OwnersOf(OrderWorld.Key)).First(), new string('x', 100));
        Action[] operations =
        [
            () => world.RunAll(client, $"set k {value}").ShouldBe(["OK"]),
            () => world.RunAll(client, "get k").ShouldBe([value]),
            () => world.Put(client, OrderWorld.Key, value, options: OrderWorld.Unordered).IsSuccess.ShouldBeTrue(),
        ];

        // The cheapest of three has neither an election nor a sampled repair.
        return [.. operations.Select(operation => Enumerable.Range(0, 3).Min(_ => CostOf(world, operation)))];
    }

    private static (int, int) CostOf(TestWorld world, Action operation)
    {
        world.Trace.Clear();
        operation();
        (var bytes, var sent) = (new ArrayBufferWriter<byte>(), world.Trace.FindAll(one => one.From.Node != one.To.Node));
        sent.ForEach(one => WireCodec.Instance.Encode(one.From.Node, one.To.Role, one.To.Number, one.Message, bytes));
        return (sent.Count, bytes.WrittenCount);
    }
}
