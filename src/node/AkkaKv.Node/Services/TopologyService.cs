using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Node.Services;

/// <summary>Changes of the members: requests to the topology actor, each with a timeout.</summary>
internal sealed class TopologyService(GatewayCalls calls, NodeId self, TimeProvider clock)
{
    /// <summary>A status takes one turn of a loop; a node that needs longer is overloaded.</summary>
    private static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A decision takes some round trips, and more when there are two proposals at the same time.</summary>
    private static readonly TimeSpan DecisionTimeout = TimeSpan.FromSeconds(15);

    /// <summary>Gives null before the first ring.</summary>
    public Func<GuaranteeReport?> Guarantees { get; init; } = static () => null;

    public async ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken = default)
    {
        var response = await AskAsync<TopologyViewResponse>(
            replyTo => new TopologyViewRequest(replyTo), StatusTimeout, cancellationToken);
        return response is null ? NodeErrors.StatusTimeout() : StatusOf(response);
    }

    public ClusterStatus StatusOf(TopologyViewResponse view)
    {
        ClusterStatus status = TopologyText.Of(view);
        GuaranteeReport? report = Guarantees();
        return status with
        {
            MajorityRule = report?.Rule,
            WeakenedGuarantees = report?.Weakened().ToArray() is [_, ..] weakened ? weakened : null,
        };
    }

    public ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        return StageAsync(change, isUndone: false, cancellationToken);
    }

    public ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(node);

        // The node alone identifies its staged change; of the change only the node counts.
        ClusterChange change = node == ClusterChange.AllNodes ? ClusterChange.OfReplicas(1) : new(ChangeKind.Leave, node);
        return StageAsync(change, isUndone: true, cancellationToken);
    }

    public async ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken = default)
    {
        var response = await AskAsync<TopologyPlanResponse>(
            replyTo => new TopologyPlanRequest(replyTo), DecisionTimeout, cancellationToken);
        return response switch
        {
            null => NodeErrors.PlanTimeout(self.Name, DecisionTimeout),
            { Plan: { } plan } => TopologyText.Of(plan),
            _ => NodeErrors.NoPlan(response.Problem.Text),
        };
    }

    public ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken = default) =>
        DecideAsync(replyTo => new TopologyCommitRequest(epoch, replyTo), cancellationToken);

    public ValueTask<KvResult<ChangeReceipt>> AbortAsync(
        IReadOnlyList<string>? dead = null, CancellationToken cancellationToken = default) =>
        DecideAsync(replyTo => new TopologyAbortRequest([.. (dead ?? []).Select(name => new NodeId(name))], replyTo), cancellationToken);

    private ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, bool isUndone, CancellationToken cancellationToken) =>
        TopologyText.Parse(change).TryGetValue(out StagedChange? staged, out KvError? error)
            ? DecideAsync(replyTo => new TopologyStageRequest(staged, isUndone, replyTo), cancellationToken)
            : new ValueTask<KvResult<ChangeReceipt>>(error);

    public async ValueTask<KvResult<ChangeReceipt>> DecideAsync(Func<Address, Message> make, CancellationToken cancellationToken)
    {
        var response = await AskAsync<TopologyChangeResponse>(make, DecisionTimeout, cancellationToken);
        return response switch
        {
            null => NodeErrors.ChangeTimeout(self.Name, DecisionTimeout),
            { IsDone: true } => new ChangeReceipt(response.Detail.Text, response.Epoch),
            _ => RequestErrors.ChangeRefused(response.Detail.Text),
        };
    }

    private async ValueTask<TResponse?> AskAsync<TResponse>(
        Func<Address, Message> make, TimeSpan timeout, CancellationToken cancellationToken)
        where TResponse : Message
    {
        using var deadline = new CancellationTokenSource(timeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            return await calls.AskAsync<TResponse>(ActorRole.Topology, make, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }
}
