using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Inboxes;
using AkkaKv.Node.Loops;
using AkkaKv.Node.Tracing;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Tests.Tracing;

public sealed class TracedBatchTests
{
    [Fact]
    public void A_traced_read_shares_its_batch_but_not_its_trace_with_untraced_reads_of_its_key()
    {
        var parent = new ActivityContext(ActivityTraceId.CreateRandom(), ActivitySpanId.CreateRandom(), ActivityTraceFlags.Recorded);
        GatewayGetRequest[] reads = [.. Enumerable.Range(0, 3).Select(_ =>
            new GatewayGetRequest(EntryKey.FromText("b", "k"), RequestOptions.Default, default, StoreKey.Of("b", "k"u8)))];
        var dispatched = new List<Message>();
        var batcher = new RequestBatcher(dispatched.Add);

        foreach (Message request in (Message[])[reads[0], new TracedRequest(reads[1], parent), reads[2]])
            batcher.TryAdd(new Delivery(ActorRole.Gateway, 0, request)).ShouldBeTrue();
        batcher.Flush();

        var trace = new OperationTrace(1, dispatched.ShouldHaveSingleItem().ShouldBeOfType<TracedRequest>(), default);
        reads.Select(read => trace.ParentOf(read.Hashed!)).ShouldBe([null, parent, null]);
    }
}
