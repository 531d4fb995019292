using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Inboxes;
using AkkaKv.Node.Overview;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Services;

namespace AkkaKv.Node.Tests.Node;

public sealed class ReadinessTests
{
    private const int Loops = 3;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task A_node_is_not_ready_before_its_last_loop_has_started(int lateLoop)
    {
        var clock = new BlockingClock($"a-loop-{lateLoop}");
        await using KvNode node = OpenNode.Of(Loops, clock);
        Task<NodeHealth> early;
        Task<KvError[]> refusals;
        try
        {
            while ((await node.MembersAsync()).Value.Count == 0)
                await Task.Yield();

            // Unlike HealthAsync, this sends its requests before it returns.
            early = node.Readiness.MakeAsync();
            refusals = ErrorsOfWritesAsync(node);
        }
        finally
        {
            clock.Release();
        }

        (await refusals).ShouldContain(NodeErrors.NoRing());
        (await early).Reasons.ShouldHaveSingleItem().ShouldContain("does not know its ring yet");
        await OpenNode.WaitReadyAsync(node);
        (await ErrorsOfWritesAsync(node)).ShouldBeEmpty();
    }

    // In the last phase of its leave, a node is still a member of the configuration, but not of the ring.
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public async Task A_node_is_not_ready_while_the_ring_of_a_gateway_lacks_it(ulong loop)
    {
        await using KvNode node = OpenNode.Of(Loops);
        await OpenNode.WaitReadyAsync(node);

        Adopt(node.Ring!.Epoch + 1, "b");
        (await ErrorsOfWritesAsync(node)).ShouldContain(error => error.Code == KvErrorCode.NotReady);
        (await node.HealthAsync(default)).Value.Reasons.ShouldContain(reason => reason.Contains("not in the current ring"));

        Adopt(node.Ring.Epoch + 2, "a");
        (await node.HealthAsync(default)).Value.Ready.ShouldBeTrue();

        void Adopt(long epoch, string member)
        {
            var ring = RingSnapshot.Of(new RingTopology(epoch, node.Partitions, 1, [new RingMember(new NodeId(member))]));
            node.Loops[(int)loop].Inbox.PostPastBound(new Delivery(ActorRole.Gateway, loop, new RingChanged(ring)));
        }
    }

    [Theory]
    [InlineData("Info", false, HealthService.OutsideRing)]
    [InlineData("Info", true, HealthService.OutsideRing, "The node is drained.")]
    [InlineData("Error", false, HealthService.OutsideRing, "The store takes no writes.")]
    [InlineData("Error", true, "The node is drained.", "The store takes no writes.")]
    public void A_leave_or_a_drain_is_no_error_and_hides_none(string severity, bool isDrained, params string[] reasons)
    {
        var health = new NodeHealth("a", Ready: false, reasons, new Dictionary<string, string>(StringComparer.Ordinal));

        ClusterProblems.OfReadiness(health, isDrained).Select(problem => problem.Severity.ToString()).Distinct().ShouldBe([severity]);
    }

    // Enough keys to reach every loop.
    private static async Task<KvError[]> ErrorsOfWritesAsync(KvNode node)
    {
        var put = new PutRequest("v"u8.ToArray());
        var results = await Task.WhenAll(
            Enumerable.Range(0, 32).Select(key => node.PutAsync(EntryKey.FromText("b", $"k{key}"), put).AsTask()));
        return [.. results.Select(result => result.Error).OfType<KvError>()];
    }

    /// <summary>Blocks one thread when it reads the time. An event loop does that before it starts its actors.</summary>
    private sealed class BlockingClock(string thread) : TimeProvider
    {
        private readonly TaskCompletionSource _released = new();

        public void Release() => _released.SetResult();

        public override long GetTimestamp()
        {
            if (Thread.CurrentThread.Name == thread)
                _released.Task.Wait();
            return base.GetTimestamp();
        }
    }
}
