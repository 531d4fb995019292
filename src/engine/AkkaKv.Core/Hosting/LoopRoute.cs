using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hosting;

/// <summary>
/// The loop that owns an address. It is a pure function of role, number and the number of loops, so that no table is shared:
/// a partition's replica is at its number modulo the loops, a request carries its loop in its number in the same way.
/// </summary>
public static class LoopRoute
{
    /// <summary>No loop: there can be no such actor.</summary>
    public const int Nowhere = -1;

    /// <summary>The loop of an actor of this node.</summary>
    public static int Of(ActorRole role, ulong number, int loops) => role switch
    {
        ActorRole.Store or ActorRole.Caller or ActorRole.Network => Nowhere,
        ActorRole.Membership or ActorRole.RingManager or ActorRole.AntiEntropy => 0,
        ActorRole.Agreement or ActorRole.Topology or ActorRole.Transfer => 0,
        ActorRole.Gateway => number < (ulong)loops ? (int)number : Nowhere,
        _ => loops == 1 ? 0 : (int)(number % (ulong)loops),
    };

    /// <summary>
    /// True for messages from or to these roles, which pass the bound of an inbox: reachability and ownership are sent
    /// once, on a change. They are rare, and nothing would send them again if a full inbox dropped them. That also holds for the
    /// writes of the logs, of which each log has one round under way.
    /// </summary>
    public static bool IsControl(ActorRole role) =>
        role is ActorRole.Membership or ActorRole.RingManager or ActorRole.Topology or ActorRole.Agreement or ActorRole.Recovery
            or ActorRole.Directories or ActorRole.Groups;
}
