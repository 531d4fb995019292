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
        MemberResponse[] responses =
            await Task.WhenAll(known.Select(member => members.CallAsync(member.Name, new MemberRequest { Purge = order }, CallTimeout)));
        PurgeTimes? newest = responses.Select(static response => response.PurgeTimes).MaxBy(static times => times?.CommandedAt);
        return new PurgeStatus(order.Id, [.. known.Zip(responses, (member, response) => PurgeOf(member.Name, response, order, newest))]);
    }

    private static MemberPurge PurgeOf(string member, MemberResponse response, PurgeOrder order, PurgeTimes? newest) => response switch
    {
        { Purge.State: PurgeState.Clean, PurgeTimes: { } own } when order.Id is null && HasMissed(own, newest) =>
            MemberPurge.Failed(member, "It has missed the latest purge, so its files may keep deleted values."),
        { Purge: { } purge } => purge,
        _ when response == MemberCalls.Unreachable => MemberPurge.Failed(
            member, "It is unreachable, so its files keep deleted values. Start it, or replace it and wipe its disk."),
        _ when order.Id is null => MemberPurge.Failed(member, $"Its state is unknown. {response.Failure}"),
        _ => new MemberPurge(member, PurgeState.Running, 0, $"is silent: {response.Failure}", []),
    };

    // A later scheduled round does the work of a missed command.
    private static bool HasMissed(PurgeTimes own, PurgeTimes? newest) =>
        own.CommandId != newest?.CommandId && own.BeganAt < newest?.CommandedAt;
}
