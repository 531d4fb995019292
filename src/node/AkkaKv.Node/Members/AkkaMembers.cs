using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Gateway;

namespace AkkaKv.Node.Members;

/// <summary>The nodes that are members of the Akka cluster, with their addresses. Safe for several threads.</summary>
/// <remarks>
/// A member has its node's name in a role. If a program has replaced the roles that AkkaKv added, the member's
/// gateway is asked, once.
/// </remarks>
internal sealed class AkkaMembers(Cluster cluster)
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(2);

    private readonly MemberNames _told = new();
    private readonly ConcurrentDictionary<UniqueAddress, bool> _asked = new();

    /// <summary>The role of AkkaKv's members; null where the program has replaced the roles.</summary>
    public string? Role => cluster.SelfRoles.Contains(NodeRoles.Any) ? NodeRoles.Any : null;

    /// <summary>Whether all members are reachable, including those without a node.</summary>
    public bool AreAllReachable() => cluster.State.Unreachable.IsEmpty;

    /// <summary>The nodes whose members are up and reachable, by the address of their actor system.</summary>
    public IReadOnlyDictionary<Akka.Actor.Address, NodeId> Reachable()
    {
        ClusterEvent.CurrentClusterState state = cluster.State;
        var nodes = new Dictionary<Akka.Actor.Address, NodeId>();
        foreach (Member member in state.Members)
        {
            if (member.Status == MemberStatus.Up && !state.Unreachable.Contains(member) && NameOf(member) is { } name)
                nodes[member.Address] = name;
        }

        return nodes;
    }

    /// <summary>The nodes of actors, without those on members that are not up and reachable.</summary>
    public IReadOnlyDictionary<IActorRef, NodeId> NodesOf(IEnumerable<IActorRef> actors)
    {
        IReadOnlyDictionary<Akka.Actor.Address, NodeId> reachable = Reachable();
        return actors.Where(actor => reachable.ContainsKey(AddressOf(actor)))
            .ToDictionary(actor => actor, actor => reachable[AddressOf(actor)]);
    }

    // The reference of a local actor does not contain its address.
    private Akka.Actor.Address AddressOf(IActorRef actor) => actor.Path.Address.HasLocalScope ? cluster.SelfAddress : actor.Path.Address;

    /// <summary>The node on a member. Null when it has none, or when the name is not known yet.</summary>
    public NodeId? NameOf(Member member)
    {
        if (NodeRoles.NameOf(member) is { } name)
            return new NodeId(name);
        return _told.Find(member.UniqueAddress);
    }

    /// <summary>Requests the unknown names from their members. A later call returns them.</summary>
    public void AskNames(ActorSystem system)
    {
        foreach (Member member in cluster.State.Members)
        {
            if (member.Status == MemberStatus.Up && NameOf(member) is null && _asked.TryAdd(member.UniqueAddress, true))
                _ = AskAsync(system, member);
        }
    }

    /// <summary>Requests the description of a member's node from its gateway.</summary>
    /// <returns>Null when the member has no node, or when the response does not arrive in time.</returns>
    public static Task<KvMemberResponse?> DescribeAsync(ActorSystem system, Akka.Actor.Address address) =>
        AkkaKvGateway.AskAsync<KvMemberResponse>(system, address, new KvMemberRequest(), AskTimeout);

    /// <summary>True until the member's node has shown a founded cluster. Else it is silent, starting, or one of the founders.</summary>
    public static async Task<bool> AwaitsFoundingAsync(ActorSystem system, Akka.Actor.Address address) =>
        await AkkaKvGateway.AskAsync<KvConfigurationResponse>(system, address, new KvConfigurationRequest(), AskTimeout)
            is not { Configuration.IsEmpty: false };

    private async Task AskAsync(ActorSystem system, Member member)
    {
        if (await DescribeAsync(system, member.Address) is { Member: { } described })
            _told.Add(member.UniqueAddress, new NodeId(described.Name), cluster.State.Members.Select(static one => one.UniqueAddress));
        _asked.TryRemove(member.UniqueAddress, out _);
    }
}
