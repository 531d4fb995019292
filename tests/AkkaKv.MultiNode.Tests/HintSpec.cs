using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests;

/// <summary>Hinted handoff: with N = W = 2 on three servers, the third node of a preference list replaces a dead owner.</summary>
public sealed class HintSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    // The daily window of anti-entropy is half a day away, and no key is read before the end. So hints must repair the replica.
    private static readonly MultiNodeConfig Config = new()
    {
        Settings = ["--Cluster:N=2", $"--AntiEntropy:Window={HoursFromNow(12)}-{HoursFromNow(13)}"],
    };

    private EntryKey[] _keys = [];

    [Fact]
    public Task Writes_for_a_dead_owner_wait_as_hints_and_reach_it_when_it_returns() => RunAsync(
        Must_refuse_a_strict_quorum_without_the_owner,
        Must_count_a_hint_towards_a_sloppy_quorum,
        Must_hand_the_hints_to_the_returned_owner);

    private async Task Must_refuse_a_strict_quorum_without_the_owner()
    {
        _keys = await Third.OwnedAsync(KeysOf("key", 60));
        _keys.ShouldNotBeEmpty();
        await First.Process.WaitFoundedAsync();
        await TestConductor.ExitAsync(Third);

        RunOn(async role =>
        {
            var put = _keys[0].Put("strict") with { Options = new RequestOptions(Mode: QuorumMode.Strict) };
            (await role.AskAsync<KvWriteResponse>(role.Gateway, put)).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.NotEnoughReplicas);
        }, First, Second);
        await EnterBarrierAsync("third-killed");
    }

    private async Task Must_count_a_hint_towards_a_sloppy_quorum()
    {
        await PutAllAsync(_keys, RequestOptions.Default);

        // A node keeps the hints of exactly those keys that it does not own.
        RunOn(async role =>
        {
            HintsInfo hints = (await role.ReportAsync()).Hints.ShouldHaveSingleItem();
            (hints.Target, hints.Keys).ShouldBe((Third.Name, await CountNotOwnedAsync(role)));
        }, First, Second);
        await EnterBarrierAsync("hints-stored");
    }

    private async Task Must_hand_the_hints_to_the_returned_owner()
    {
        await TestConductor.RestartAsync(Third);
        RunOn(role => EventuallyAsync(async () => (await role.HintsAsync()).ShouldBe(0)), First, Second);
        RunOn(async role => (await role.CounterAsync("hints_delivered")).ShouldBe(await CountNotOwnedAsync(role)), First, Second);
        await EnterBarrierAsync("hints-delivered");

        await ExpectAloneToHaveAsync(Third, _keys);
    }

    private async Task<long> CountNotOwnedAsync(Role role) => _keys.Length - (await role.OwnedAsync(_keys)).Length;

    private static string HoursFromNow(int hours) => $"{(DateTime.UtcNow.Hour + hours) % 24:00}:00";
}
