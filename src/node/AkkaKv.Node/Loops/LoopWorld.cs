using AkkaKv.Core.Kernel;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Options;
using AkkaKv.Node.Peers;

namespace AkkaKv.Node.Loops;

/// <summary>The parts that the loops of one node share.</summary>
internal sealed record LoopWorld(TimeProvider Clock, CallTable Calls, PeerTable Peers, RuntimeHooks Hooks, Action<NodeFailure> Failed)
{
    private readonly long _started = Clock.GetTimestamp();

    public ClusterClock ClusterClock { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = ClusterClock.Own;

    /// <summary>Takes messages for the host's connections; returns false for all others. Set once before any loop runs.</summary>
    public Func<Message, bool> Network { get; set; } = static _ => false;

    /// <summary>All loops, set once before any of them runs.</summary>
    public IReadOnlyList<EventLoop> Loops { get; set; } = [];

    /// <summary>Monotonic time since the node was made.</summary>
    public long NowTicks() => Clock.GetElapsedTime(_started).Ticks;
}
