using AkkaKv.Api.Reasons;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Faults;

/// <summary>
/// Messages that the codec accepts and that no correct node sends. One of them must not cause lasting damage; what a faulty node
/// can do by sending them without end is another question.
/// </summary>
internal static class ForgedMessages
{
    /// <param name="sees">Whether a node sees another one as reachable.</param>
    /// <param name="liars">The peers that have confirmed a forged configuration to the node. They must stay a minority.</param>
    /// <returns>False when the peer has no connection to the node.</returns>
    public static bool Send(SimWorld world, SimNetwork network, Func<SimNode, SimNode, bool> sees, PlannedFault fault, List<SimNode> liars)
    {
        SimNode node = world.Nodes[fault.Node];
        SimNode peer = world.Nodes[fault.Peer];
        if (node == peer || peer.Life is not { } life || !network.Link(peer.Index, node.Index).IsConnected)
            return false;
        (ActorRole role, Message message) = Draw(world, peer, fault.Number);
        if (message is TopologyNews { Configuration: { } forged }
            && (liars.TrueForAll(liar => liar == peer) || liars.Count < (world.Members.Count - 1) / 2)
            && MayBeContradicted(world, other => other == node || sees(node, other))
            && IsOutvoted(peer.Id, node.Id, world.Line.Newest) && IsOutvoted(peer.Id, node.Id, world.Line.EnteredBy(node)))
        {
            liars.Add(peer);
            network.Send(life, new Address(node.Id, role, 0), StatusOf(peer.Id, forged), 0);
        }

        network.Send(life, new Address(node.Id, role, 0), message, 0);
        return true;
    }

    private static (ActorRole Role, Message Message) Draw(SimWorld world, SimNode peer, ulong number)
    {
        // The codec would refuse a later epoch that claims to have changed only buckets, and the forgery must reach the actor.
        ClusterConfiguration newest = world.Line.Newest.Workers is null ? world.Line.Newest with { LeaseEpochs = 0 } : world.Line.Newest;
        string decision = ConfigurationDecisions.NameOf(newest.Epoch + 1);
        var unread = new Address(peer.Id, ActorRole.Request, 0);
        return (number % 4) switch
        {
            0 => (ActorRole.Membership, new GossipDigest(peer.Id, 0, [HeartbeatOf(world, number / 4)])),
            1 => (ActorRole.Agreement, new AgreementPrepare(decision, 0, new Ballot(Ballot.RoundMax, peer.Id, ulong.MaxValue), unread)),
            2 => (ActorRole.Agreement, new AgreementAccept(
                decision,
                0,
                new Ballot(1 + (long)(number >> 40), peer.Id, number),
                ConfigurationCodec.Encode(newest with { Epoch = newest.Epoch + 1, ClusterId = number }),
                unread)),
            _ => (ActorRole.Topology, new TopologyNews(newest with { Epoch = newest.Epoch + 1 + (long)(number >> 40) })),
        };
    }

    // A faulty member is tolerated as long as more than half of the members are well and remember what was decided. A member that the node
    // has not seen for a while cannot contradict. One that has not heard of the founding is like one that has lost its disk.
    private static bool MayBeContradicted(SimWorld world, Func<SimNode, bool> isSeen)
    {
        IReadOnlyList<RingMember> members = world.Line.Newest.Everyone;
        SimNode[] witnesses =
            [.. world.Deployed.Where(node => node.Life is not null && isSeen(node) && world.Line.EnteredBy(node) is { ClusterId: not 0 })];
        return members.Count > 2 && members.All(member => member.StoreId != 0
            && Array.Exists(witnesses, node => node.Id == member.Node && node.StoreId == member.StoreId));
    }

    // The peer and the members that are declared dead must be fewer than a quorum, before a change and, for a node that stays, after it.
    private static bool IsOutvoted(NodeId peer, NodeId node, ClusterConfiguration? configuration)
    {
        return configuration is null || (IsOutvotedIn(configuration.Members)
            && (configuration.Next is not { } next || next.All(member => member.Node != node) || IsOutvotedIn(next)));

        bool IsOutvotedIn(IReadOnlyList<RingMember> voters) =>
            voters.Count(voter => voter.Node == peer || configuration.Gone.Contains(voter.Node)) <= voters.Count / 2;
    }

    // A peer that is wrong about the configuration confirms it as well.
    private static TopologyPollResponse StatusOf(NodeId peer, ClusterConfiguration forged) => new(
        peer,
        forged.Epoch,
        forged.Epoch,
        forged.Everyone.FirstOrDefault(member => member.Node == peer)?.StoreId ?? 0,
        new EpochWork(forged.Epoch, false, 0, 0, 0, 0, 0, Reason.None));

    private static GossipEntry HeartbeatOf(SimWorld world, ulong number)
    {
        SimNode[] deployed = [.. world.Deployed];
        NodeId member = deployed[number % (ulong)deployed.Length].Id;
        ulong incarnation = (number >> 32) % 3 == 0 ? GossipEntry.IncarnationMax : 1 + (number >> 34);
        return new GossipEntry(GossipEntry.HashOf(member), incarnation, GossipEntry.CounterMax);
    }
}
