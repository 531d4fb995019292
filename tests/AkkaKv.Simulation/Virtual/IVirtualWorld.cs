using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.Virtual;

/// <summary>The parts that the user of a <see cref="VirtualRuntime"/> provides: delivery of messages, clocks and random numbers.</summary>
internal interface IVirtualWorld
{
    /// <summary>The wall clock of a node, UTC.</summary>
    DateTimeOffset WallOf(NodeId node);

    /// <summary>The randomness that an actor draws from.</summary>
    RandomSource RandomOf(Address actor);

    /// <summary>
    /// An actor sends a message. It arrives when the world calls <see cref="VirtualProcess.TryDeliver"/>, which must not
    /// happen before this call has returned.
    /// </summary>
    void Send(VirtualProcess process, Address from, Address to, Message message);

    /// <summary>An actor adds to a counter.</summary>
    void Count(Counter counter, long amount)
    {
    }
}
