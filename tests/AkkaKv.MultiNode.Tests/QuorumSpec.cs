using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests;

/// <summary>Quorums and vector clocks: three servers with N = 3 and R = W = 2.</summary>
public sealed class QuorumSpec(ITestOutputHelper output) : MultiNodeSpec(new MultiNodeConfig(), output)
{
    private static readonly EntryKey Cart = EntryKey.FromText("specs", "cart");

    [Fact]
    public Task Concurrent_writes_are_kept_and_requests_need_their_quorum() => RunAsync(
        Must_keep_the_concurrent_write_of_each_node,
        Must_replace_only_the_values_that_a_context_covers,
        Must_serve_with_two_of_three_replicas,
        Must_refuse_a_quorum_of_two_with_one_replica);

    private async Task Must_keep_the_concurrent_write_of_each_node()
    {
        RunOn(async role => (await role.AskAsync<KvWriteResponse>(role.Gateway, Cart.Put(role.Name))).Error.ShouldBeNull(), Roles);
        await EnterBarrierAsync("written-concurrently");

        KvGetResponse read = await Client.SendAsync(new KvGet(Cart));
        read.Values().ShouldBe([First.Name, Second.Name, Third.Name]);
        (read.Quorum!.N, read.Quorum.Needed, read.Quorum.Overlapping).ShouldBe((3, 2, true));
    }

    private async Task Must_replace_only_the_values_that_a_context_covers()
    {
        CausalContext? seen = (await Client.SendAsync(new KvGet(Cart))).Context;
        (await Client.SendAsync(Cart.Put("unseen"))).Error.ShouldBeNull();
        (await Client.SendAsync(Cart.Put("merged", seen))).Error.ShouldBeNull();

        var get = new KvGet(Cart);
        RunOn(async role => (await role.AskAsync<KvGetResponse>(role.Region, get)).Values().ShouldBe(["merged", "unseen"]), Roles);
        await EnterBarrierAsync("merged");
    }

    private async Task Must_serve_with_two_of_three_replicas()
    {
        await TestConductor.ExitAsync(Third);
        CausalContext? seen = (await Client.SendAsync(new KvGet(Cart))).Context;
        (await Client.SendAsync(Cart.Put("two copies", seen))).Quorum.ShouldNotBeNull().Got.ShouldBe(2);

        RunOn(async role =>
        {
            var put = Cart.Put("three copies") with { Options = new RequestOptions(W: 3) };
            ShouldLackReplicas((await role.AskAsync<KvWriteResponse>(role.Gateway, put)).Error, needed: 3);
        }, First, Second);
        await EnterBarrierAsync("third-killed");
    }

    private async Task Must_refuse_a_quorum_of_two_with_one_replica()
    {
        await TestConductor.ExitAsync(Second);
        RunOn(async role =>
        {
            ShouldLackReplicas((await role.AskAsync<KvGetResponse>(role.Gateway, new KvGet(Cart))).Error, needed: 2);
            ShouldLackReplicas((await role.AskAsync<KvWriteResponse>(role.Gateway, Cart.Put("one copy"))).Error, needed: 2);
        }, First);
        await EnterBarrierAsync("second-killed");

        // The last replica has the acknowledged write, and none of the refused ones.
        (await Client.GetAsync(Cart, RequestOptions.One)).Values().ShouldBe(["two copies"]);
    }

    private static void ShouldLackReplicas(KvError? error, int needed)
    {
        error.ShouldNotBeNull();
        (error.Code, error.Outcome, error.Needed).ShouldBe((KvErrorCode.NotEnoughReplicas, KvOutcome.NotAttempted, needed));
    }
}
