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
        ClusterFacts? facts = node.Value.Facts;
        if ((facts is null ? NotReady() : ProblemOf(order, facts)) is { } problem)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        if ((await node.Value.StatusAsync(context.RequestAborted)).TryGetValue(out ClusterStatus? status, out KvError? error))
            await AdmitAsync(context, facts!, order.Member!, status);
        else
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
    }

    private async Task AdmitAsync(HttpContext context, ClusterFacts facts, ClusterMember member, ClusterStatus info)
    {
        if (info.ClusterId.Length == 0)
        {
            await ProblemWriter.WriteAsync(context, Problems.JoinRefused(
                "not-founded",
                $"Cluster '{facts.Name}' is not founded yet: all of its members must be up. It waits: {info.Waiting} Retry in a moment.",
                retryable: true));
            return;
        }

        bool isMember = info.Members.Any(known => known.Name == member.Name);
        bool isNext = info.Next?.Any(known => known.Name == member.Name) == true;
        if (await ProblemOfNameAsync(context, member, info) is { } taken)
        {
            await ProblemWriter.WriteAsync(context, taken);
            return;
        }

        if (isMember || isNext)
        {
            (JoinState state, string detail) = isMember
                ? (JoinState.Member, $"{member.Name} is a member.")
                : (JoinState.Joining, $"{member.Name} is joining.");
            await AnswerAsync(context, facts, info, state, detail);
            return;
        }

        if (info.Staged.Any(staged => staged.Member?.Name == member.Name))
        {
            string detail = $"The join of {member.Name} waits for its commit: 'akkakv cluster commit'.";
            await AnswerAsync(context, facts, info, JoinState.Staged, detail);
            return;
        }

        await StageAsync(context, facts, member);
    }

    private async Task StageAsync(HttpContext context, ClusterFacts facts, ClusterMember member)
    {
        Caller.Of(context).Audit(context, $"stage join of {member.Name} at {member.Endpoint}");
        var staging = await node.Value.StageAsync(new ClusterChange(ChangeKind.Join, member.Name, member), context.RequestAborted);
        if (staging.Error is { } refused)
        {
            await ProblemWriter.WriteAsync(context, Problems.JoinRefused("not-staged", refused.Detail, retryable: true));
            return;
        }

        string detail = $"The join of {member.Name} is staged and waits for its commit: 'akkakv cluster commit'.";
        if ((await node.Value.StatusAsync(context.RequestAborted)).TryGetValue(out ClusterStatus? staged, out KvError? error))
            await AnswerAsync(context, facts, staged, JoinState.Staged, detail);
        else
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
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
