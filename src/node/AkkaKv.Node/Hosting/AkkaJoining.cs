using Akka.Actor;
using Akka.Cluster;
using AkkaKv.Api;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Hosting;

/// <summary>Joins the Akka cluster once the store reaches a majority of the members.</summary>
/// <remarks>
/// The first seed founds an Akka cluster of its own when no other member responds within <c>seed-node-timeout</c>. Two Akka clusters
/// never merge. So:
/// 1. A network cut isolates the first seed; the split brain resolver downs it, or its process restarts.
/// 2. It waits here, because the store reaches no majority, and founds nothing.
/// 3. The cut ends and the store reaches the others. Their Akka.Remote still holds back what it sends to this address: a connection
///    that it began during the cut has to time out first.
/// 4. The first seed waits for the responses that long (<see cref="StandaloneHocon.FounderTimeout"/>) and joins their Akka cluster.
/// At a cold start every member responds at once that it is in no cluster, and the first seed founds one without waiting.
/// </remarks>
internal static class AkkaJoining
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Waits for the majority and starts to join. Returns without joining when it is cancelled or the system ends.</summary>
    public static async Task JoinAsync(ActorSystem system, NodeSettings settings, IAkkaKvNode node, CancellationToken cancellation)
    {
        try
        {
            IReadOnlyList<MemberInfo> members;
            while (!HasMajority(members = (await node.MembersAsync(cancellation)).ValueOrDefault ?? []))
            {
                if (await Task.WhenAny(system.WhenTerminated, Task.Delay(Pause, cancellation)) == system.WhenTerminated)
                    return;
                cancellation.ThrowIfCancellationRequested();
            }

            ClusterStatus? known = (await node.StatusAsync(cancellation)).ValueOrDefault;
            Akka.Actor.Address own = ((ExtendedActorSystem)system).Provider.DefaultAddress;
            IEnumerable<Akka.Actor.Address> seeds = SeedsOf(settings, known, members)
                .Select(seed => Akka.Actor.Address.Parse($"{own.Protocol}://{own.System}@{seed}"));
            Cluster.Get(system).JoinSeedNodes([.. seeds]);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // The node stops, so there is nothing to join.
        }
    }

    // The founder waits for a response of every seed, so it asks only the members that are there. The others must ask all seeds: where
    // two members saw different ones, each could found an Akka cluster.
    internal static IEnumerable<string> SeedsOf(NodeSettings settings, ClusterStatus? known, IReadOnlyList<MemberInfo> members) =>
        AkkaSeeds.IsFounder(settings, known)
            ? AkkaSeeds.Of(
                settings, known, members.Where(member => !member.Reachable && !member.Self).Select(member => member.Name).ToHashSet())
            : AkkaSeeds.Of(settings, known);

    /// <summary>Whether the store reaches more than half of the members; a node counts itself.</summary>
    internal static bool HasMajority(IReadOnlyList<MemberInfo> members) =>
        2 * members.Count(member => member.Reachable || member.Self) > members.Count;
}
