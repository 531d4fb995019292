using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Support;

namespace AkkaKv.Extensions.Tests.Clients;

// The strong request with several buckets, many steps, checks and decrements.
public abstract partial class ClientContract
{
    private readonly string _otherStrong = StrongNames.Prefix + ClusterFixture.NewName();

    [Fact]
    public async Task Steps_in_two_buckets_run_together_or_not_at_all()
    {
        StrongStep here = PutStep("key", "here"), there = PutStep("key", "there") with { Bucket = _otherStrong };
        (await Strong.ExecuteAsync([here, there with { IfVersion = 9 }])).Value.Succeeded.ShouldBeFalse();
        (await Strong.GetAsync("key")).Value.Version.ShouldBe(0);

        StrongResult written = (await Strong.ExecuteAsync([there, here])).Value;

        StepResult[] read = [(await client.StrongBucket(_otherStrong).GetAsync("key")).Value, (await Strong.GetAsync("key")).Value];
        read.Select(step => (step.Version, TextOfStep(step))).ShouldBe([(written.Steps[0].Version, "there"), (written.Steps[1].Version, "here")]);
        TextOfStep((await Strong.ExecuteAsync([KeyStep(StepKind.Get, "key") with { Bucket = _otherStrong }])).Value.Steps[0]).ShouldBe("there");
        (await Strong.ExecuteAsync([here, there with { Bucket = "ordinary" }])).Error!.Code.ShouldBe(KvErrorCode.InvalidBucket);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_decrement_takes_no_more_than_there_is(bool isCounter)
    {
        IBucket<long> numbers = client.Bucket<long>(StrongNames.Prefix + _name);
        (await Strong.DecrementAsync("stock")).Value.Succeeded.ShouldBeFalse();
        if (isCounter)
            (await Strong.UpdateAsync("stock", new Update().Increment("", 21))).Error.ShouldBeNull();
        else
            await numbers.PutAsync("stock", 21, TimeSpan.FromHours(1));

        var results = await Task.WhenAll(Enumerable.Range(0, 15).Select(at => Strong.DecrementAsync("stock", 2, $"order-{at}").AsTask()));

        results.Where(one => one.Value.Succeeded).Select(one => TextOfStep(one.Value.Steps[0]))
            .ShouldBe(Enumerable.Range(0, 10).Select(at => $"{(2 * at) + 1}"), ignoreOrder: true);
        (await Strong.DecrementAsync("stock", 2, "order-0")).Value.Succeeded.ShouldBe(results[0].Value.Succeeded);
        StepResult left = (await Strong.GetAsync("stock")).Value;
        (TextOfStep(left), left.ExpiresAt is null).ShouldBe((isCounter ? """{"$counter":1}""" : "1", isCounter));
    }

    [Fact]
    public async Task A_decrement_needs_a_positive_amount_and_a_whole_number()
    {
        await Strong.ExecuteAsync([PutStep("price", "1.5")]);

        (await Strong.DecrementAsync("price")).Error!.Code.ShouldBe(KvErrorCode.UpdateFailed);
        (await Strong.DecrementAsync("price", amount: -1)).Error!.Detail.ShouldContain("Amount");
    }

    [Fact]
    public async Task A_repeated_order_keeps_its_success_after_its_check_has_ceased_to_hold()
    {
        await Strong.ExecuteAsync([PutStep("stock", "5")]);
        StrongStep open = KeyStep(StepKind.Check, "closed") with { Bucket = _otherStrong, IfVersion = 0 };
        StrongStep[] order = [KeyStep(StepKind.Decrement, "stock") with { Amount = 2 }, open];
        (await Strong.ExecuteAsync(order, "first")).Value.Succeeded.ShouldBeTrue();
        await client.StrongBucket(_otherStrong).PutAsync("closed", "yes"u8.ToArray());

        (await Strong.ExecuteAsync(order, "first")).Value.Succeeded.ShouldBeTrue();
        StrongResult second = (await Strong.ExecuteAsync(order, "second")).Value;

        (second.Succeeded, TextOfStep(second.Steps[0]), TextOfStep(second.Steps[1])).ShouldBe((false, "3", ""));
    }

    [Fact]
    public async Task A_renewal_fences_the_writes_of_another_bucket()
    {
        StrongStep renew = KeyStep(StepKind.Renew, "lock") with { Owner = "first" };
        await Strong.ExecuteAsync([renew with { Kind = StepKind.Acquire, Lease = Wait.Long }]);
        (await Strong.ExecuteAsync([renew, PutStep("key", "held") with { Bucket = _otherStrong }])).Value.Succeeded.ShouldBeTrue();
        await Strong.ExecuteAsync([renew with { Kind = StepKind.Release }]);

        StrongResult late = (await Strong.ExecuteAsync([renew, PutStep("key", "lost") with { Bucket = _otherStrong }])).Value;

        (late.Succeeded, TextOfStep(late.Steps[1])).ShouldBe((false, "held"));
    }

    [Fact]
    public Task A_request_may_have_a_thousand_steps_with_one_tag() => RunMostStepsAsync("{tag}");

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task A_request_may_have_a_thousand_steps_without_a_tag() => RunMostStepsAsync("");

    private static StrongStep KeyStep(StepKind kind, string key) => new(kind, Encoding.UTF8.GetBytes(key));

    private static StrongStep PutStep(string key, string value) => KeyStep(StepKind.Put, key) with { Value = Encoding.UTF8.GetBytes(value) };

    private static string TextOfStep(StepResult step) => Encoding.UTF8.GetString(step.Value.Span);

    private async Task RunMostStepsAsync(string prefix)
    {
        string[] keys = [.. Enumerable.Range(0, StrongRequest.StepsMax).Select(at => $"{prefix}{at}")];
        var puts = new StrongRequest(_otherStrong, [.. keys.Select(key => PutStep(key, key))]) { Id = "many", Timeout = Wait.Long / 2 };

        (await client.ExecuteAsync(puts)).Value.Succeeded.ShouldBeTrue();

        StrongRequest gets = puts with { Steps = [.. keys.Select(key => KeyStep(StepKind.Get, key))], Id = null };
        (await client.ExecuteAsync(gets)).Value.Steps.Select(TextOfStep).ShouldBe(keys);
        (await client.ExecuteAsync(gets with { Steps = [.. gets.Steps, gets.Steps[0]] })).Error!.Detail.ShouldContain("1000");
    }
}
