using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Simulation.Virtual;

namespace AkkaKv.Simulation.Membership;

/// <summary>One node of a <see cref="MembershipWorld"/>.</summary>
internal sealed class MeasuredMember(int index, VirtualProcess process, RandomSource random)
{
    private bool _isStarted;

    public int Index => index;

    public VirtualProcess Process => process;

    public RandomSource Random => random;

    /// <summary>Whether all messages that it sends are lost.</summary>
    public bool IsConnecting { get; set; }

    /// <summary>Its last reply to a request for the status of the members.</summary>
    public MembershipStatusResponse? Told { get; set; }

    /// <param name="ageTicks">So many timers fire at once: the process is as old as that.</param>
    public void Start(Actor actor, int ageTicks)
    {
        process.Start(ActorRole.Membership, 0, actor);
        process.FireAtOnce(ageTicks);
        _isStarted = true;
    }

    public void Deliver(Message message)
    {
        if (_isStarted)
            process.TryDeliver(new Address(process.Node, ActorRole.Membership, 0), message);
    }
}
