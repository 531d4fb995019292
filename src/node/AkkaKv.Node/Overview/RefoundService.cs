using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Events;
using AkkaKv.Node.Services;
using AkkaKv.Node.Stores;

namespace AkkaKv.Node.Overview;

/// <inheritdoc/>
internal sealed class RefoundService(GatewayCalls calls, NodePlan node, TimeProvider clock) : IRefounder
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);

    public async Task<KvResult<RefoundState>> StateAsync(CancellationToken cancellationToken)
    {
        var view = await calls.AskAsync<TopologyViewResponse>(
            ActorRole.Topology, static to => new TopologyViewRequest(to), cancellationToken);
        if (view is null)
            return calls.Busy();

        // The view arrives on an event loop.
        await Task.Yield();
        ClusterStatus status = node.Reported(TopologyText.Of(view)).Value;
        DateTimeOffset now = clock.GetUtcNow();
        ConfigurationStep step = Refounding.Plan(view, now.ToUnixTimeMilliseconds());
        return new RefoundState(
            node.Actors.Self.Name,
            TopologyText.IdText(node.Actors.StoreId),
            status.ClusterId,
            status.Epoch,
            [.. status.Everyone()],
            ConfigurationCodec.Encode(SecretRules.Withheld(view.Configuration)),
            step.Configuration is { } next ? PlanOf(view.Configuration, next) with { MadeAt = now } : null,
            step.Problem.IsNone ? null : step.Problem.Text);
    }

    public async Task<KvResult<RefoundState>> AdoptAsync(RefoundOrder order, CancellationToken cancellationToken)
    {
        if (!ConfigurationCodec.TryDecode(order.Configuration, out ClusterConfiguration? next))
            return RequestErrors.ChangeRefused("The \"configuration\" must be that of a plan. Use 'akkakv cluster refound'.");

        // This also renews the reports by which the node counts the votes.
        string id = TopologyText.IdText(next.ClusterId);
        KvResult<RefoundState> state = await StateAsync(cancellationToken);
        if (!state.IsSuccess || state.Value.ClusterId == id)
            return state;
        var done = await calls.AskAsync<TopologyChangeResponse>(ActorRole.Topology, to => new RefoundRequest(next, to), cancellationToken);
        if (done is not { IsDone: true })
            return done is null ? calls.Busy() : RequestErrors.ChangeRefused(done.Detail.Text);
        string text = $"An operator founds the cluster again as {id}, from {string.Join(", ", NamesOf(next))}.";
        node.Log(new NodeEvent(NodeEventId.TopologyChanged, NodeEventLevel.Warning, text));
        for (long began = clock.GetTimestamp(); clock.GetElapsedTime(began) < WriteTimeout;)
        {
            await Task.Delay(Pause, clock, cancellationToken);
            if ((await StateAsync(cancellationToken)).ValueOrDefault is { } stored && stored.ClusterId == id)
                return stored;
        }

        string detail = $"{node.Actors.Self} has not stored the configuration yet. Check its disk.";
        return new KvError(KvErrorCode.NotReady, detail, KvOutcome.Indeterminate, Retryable: true);
    }

    private static string[] NamesOf(ClusterConfiguration configuration) => [.. configuration.Everyone.Select(static one => one.Node.Name)];

    private static RefoundPlan PlanOf(ClusterConfiguration old, ClusterConfiguration next) => new(
        TopologyText.IdText(next.ClusterId),
        NamesOf(next),
        [.. NamesOf(old).Except(NamesOf(next), StringComparer.Ordinal)],
        [.. old.ClusterId == 0 ? RisksOfFounding(next) : RisksOfLoss(old, next), .. RisksOfSize(next)],
        ConfigurationCodec.Encode(next));

    private static IEnumerable<string> RisksOfFounding(ClusterConfiguration next) =>
    [
        "As far as these nodes know, the cluster was never founded. If they have lost their disks, start the missing members instead.",
        "The survivors keep their data. Writes that only the lost founders have are given up.",
        $"The cluster begins at format level {(int)next.Formats.Active}, so a rollback to a release without it is impossible.",
    ];

    private static IEnumerable<string> RisksOfLoss(ClusterConfiguration old, ClusterConfiguration next)
    {
        HashSet<NodeId> intact = [.. next.Everyone.Where(one => !old.KnowsOther(one.Node, one.StoreId)).Select(static one => one.Node)];
        if (next.Everyone.Select(static one => one.Node).Except(intact).ToArray() is { Length: > 0 } emptied)
            yield return $"The former directories of {string.Join(", ", emptied)} count as lost. Run 'akkakv repair' afterwards.";
        var ring = RingSnapshot.Of(old.Ring);
        int[] copies = [.. Enumerable.Range(0, ring.Partitions).Select(partition => ring.OwnersOf(partition).Count(intact.Contains))];
        if (copies.Count(static left => left == 0) is > 0 and var gone)
            yield return $"{gone} of {copies.Length} partitions have no copy left. Only a backup brings their keys back.";
        if (copies.Count(left => left > 0 && left < ring.OwnersPerPartition) is > 0 and var reduced)
            yield return $"{reduced} of {copies.Length} partitions lose the acknowledged writes and deletes that only the lost disks had.";
        yield return "Strong keys, users and revocations may return to an earlier state. A lock may have two holders for one lease.";
        if (old.Next is not null || old.Staged.Count > 0)
            yield return "The staged or running change of the members is dropped.";
    }

    private static IEnumerable<string> RisksOfSize(ClusterConfiguration next)
    {
        if (next.Everyone.Count < next.ReplicaCount)
            yield return $"Fewer than N = {next.ReplicaCount} members remain. Quorums that need more fail until new nodes have joined.";
    }
}
