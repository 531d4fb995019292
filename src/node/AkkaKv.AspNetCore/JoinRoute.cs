using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>
/// Admits a node that wants to join: checks it, stages its join unless it is staged already, and returns the
/// configuration to start with. No data moves before an operator commits.
/// </summary>
internal sealed class JoinRoute(Lazy<IAkkaKvNode> node)
{
    /// <summary>Adds the route.</summary>
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapOrder("/cluster/join", RoutePermissions.Members, StrictJson.Bodies.JoinOrder, JoinAsync);

    private async Task JoinAsync(HttpContext context, JoinOrder order)
    {
        if (await TryAnswerAsync(context, order) is { } problem)
            await ProblemWriter.WriteAsync(context, problem);
    }

    /// <returns>Null after the answer was written, else the problem.</returns>
    private async Task<ProblemDocument?> TryAnswerAsync(HttpContext context, JoinOrder order)
    {
        if (node.Value.Facts is not { } facts)
            return NotReady();
        if (ProblemOf(order, facts) is { } problem)
            return problem;
        if (!(await node.Value.StatusAsync(context.RequestAborted)).TryGetValue(out ClusterStatus? info, out KvError? error))
            return Problems.Of(error);
        if (info.ClusterId.Length == 0)
        {
            return Problems.JoinRefused(
                "not-founded",
                $"Cluster '{facts.Name}' is not founded yet: all of its members must be up. It waits: {info.Waiting} Retry in a moment.",
                retryable: true);
        }

        ClusterMember member = order.Member!;
        if (await ProblemOfNameAsync(context, member, info) is { } taken)
            return taken;
        if (StateOf(member.Name, info) is not var (state, detail))
            return await StageAsync(context, facts, member);
        await AnswerAsync(context, facts, info, state, detail);
        return null;
    }

    /// <returns>Null for a node whose join is not staged yet.</returns>
    private static (JoinState State, string Detail)? StateOf(string name, ClusterStatus info)
    {
        if (info.Members.Any(known => known.Name == name))
            return (JoinState.Member, $"{name} is a member.");
        if (info.Next?.Any(known => known.Name == name) == true)
            return (JoinState.Joining, $"{name} is joining.");
        return info.Staged.Any(staged => staged.Member?.Name == name)
            ? (JoinState.Staged, $"The join of {name} waits for its commit: 'akkakv cluster commit'.")
            : null;
    }

    private async Task<ProblemDocument?> StageAsync(HttpContext context, ClusterFacts facts, ClusterMember member)
    {
        Caller.Of(context).Audit(context, $"stage join of {member.Name} at {member.Endpoint}");
        var staging = await node.Value.StageAsync(new ClusterChange(ChangeKind.Join, member.Name, member), context.RequestAborted);
        if (staging.Error is { } refused)
            return Problems.JoinRefused("not-staged", refused.Detail, retryable: true);
        if (!(await node.Value.StatusAsync(context.RequestAborted)).TryGetValue(out ClusterStatus? staged, out KvError? error))
            return Problems.Of(error);
        string detail = $"The join of {member.Name} is staged and waits for its commit: 'akkakv cluster commit'.";
        await AnswerAsync(context, facts, staged, JoinState.Staged, detail);
        return null;
    }

    private static ProblemDocument NotReady() => Problems.JoinRefused(
        "not-ready", "This node is starting and cannot admit other nodes yet. Retry in a moment.", retryable: true);

    private static ProblemDocument? ProblemOf(JoinOrder order, ClusterFacts facts)
    {
        if (order.Member is not { Name.Length: > 0, Endpoint.Length: > 0, Http: not null, Zone: not null, StoreId: not null })
            return Problems.OrderIncomplete("a \"member\" with at least its \"name\" and \"endpoint\"");
        if (order.Cluster != facts.Name)
        {
            return Problems.JoinRefused(
                "wrong-cluster", $"This node belongs to cluster '{facts.Name}'; {order.Member.Name} requests to join '{order.Cluster}'. "
                + "Correct its Cluster:Name, or the URL in --join.");
        }

        if (order.ProtocolMin > facts.ProtocolMax || order.ProtocolMax < facts.ProtocolMax)
        {
            return Problems.JoinRefused(
                "wrong-version",
                $"A node that joins must support version {facts.ProtocolMax} of the peer protocol; {order.Member.Name} supports "
                + $"{order.ProtocolMin} to {order.ProtocolMax}. Run the same release on both.");
        }

        return order.SecretFingerprint == facts.SecretFingerprint
            ? null
            : Problems.JoinRefused(
                "wrong-secret",
                $"Cluster:ContextSecret must be the same on every member; that of {order.Member.Name} differs. Correct it.");
    }

    // A node that has lost its disk may return with its name and an empty directory, but not while another node uses
    // that name.
    private async Task<ProblemDocument?> ProblemOfNameAsync(HttpContext context, ClusterMember member, ClusterStatus info)
    {
        var known = info.Everyone().FirstOrDefault(each => each.Name == member.Name);
        if (known is null)
            return null;
        if (known.StoreId.Length > 0 && known.StoreId == member.StoreId)
            return null;
        var seen = (await node.Value.MembersAsync(context.RequestAborted)).ValueOrDefault?.FirstOrDefault(each => each.Name == member.Name);
        return seen is not { Reachable: true }
            ? null
            : Problems.JoinRefused(
                "name-taken",
                $"The name {member.Name} belongs to a running node at {known.Endpoint} with another data directory. "
                + "Choose another Node:Name, or stop that node first.");
    }

    private static Task AnswerAsync(HttpContext context, ClusterFacts facts, ClusterStatus info, JoinState state, string detail)
    {
        var body = new JoinBody(
            state,
            detail,
            facts.Name,
            info.ClusterId,
            info.Epoch,
            info.Partitions,
            info.N,
            Convert.ToBase64String(info.Encoded.Span));
        return JsonReply.WriteAsync(context, 200, body, PlainJson.Bodies.JoinBody);
    }
}
