using AkkaKv.Api;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Overview;

/// <summary>Passes a purge on to all members, and collects their progress. It keeps no state, so any node can follow any purge.</summary>
internal sealed class PurgeRelay(INodeDiagnostics node, MemberCalls members)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    public Task<KvResult<PurgeStatus>> StartAsync() => AskAllAsync(new PurgeOrder(Guid.NewGuid().ToString("n"), Begins: true));

    public Task<KvResult<PurgeStatus>> StatusAsync(string? id) => AskAllAsync(new PurgeOrder(id, Begins: false));

    /// <returns>Null when the member is silent.</returns>
    public async Task<NodeReport?> ReportOfAsync(string member) =>
        (await members.CallAsync(member, new MemberRequest { WantsReport = true }, CallTimeout)).Report;

    private async Task<KvResult<PurgeStatus>> AskAllAsync(PurgeOrder order)
    {
        if (!(await node.MembersAsync()).TryGetValue(out IReadOnlyList<MemberInfo>? known, out KvError? error))
            return error;
        await Task.Yield();
        if (known.Count == 0)
            return NodeErrors.NoRing();
        return new PurgeStatus(order.Id, await Task.WhenAll(known.Select(member => AskAsync(member.Name, order))));
    }

    private async Task<MemberPurge> AskAsync(string member, PurgeOrder order) =>
        await members.CallAsync(member, new MemberRequest { Purge = order }, CallTimeout) switch
        {
            { Purge: { } purge } => purge,
            var silent when silent == MemberCalls.Unreachable => MemberPurge.Failed(
                member, "It is unreachable, so its files keep deleted values. Start it, or replace it and wipe its disk."),
            var slow => new MemberPurge(member, PurgeState.Running, 0, $"is silent: {slow.Failure}", []),
        };
}
