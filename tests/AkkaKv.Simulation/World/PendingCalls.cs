using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.World;

/// <summary>Requests of operators and id clients to a node's actors from outside, and the responses.</summary>
internal sealed class PendingCalls(SimWorld world)
{
    private const long PatienceTicks = 12 * TimeSpan.TicksPerSecond;

    private readonly Dictionary<int, Action<Message?>> _waiting = [];
    private int _last;

    /// <summary>
    /// Sends a request to the topology actor of a node; the continuation receives the response, or null after a
    /// timeout.
    /// </summary>
    public void Ask(SimNode node, Func<Address, Message> question, Action<Message?> answered) =>
        Ask(node, new Address(node.Id, ActorRole.Topology, 0), question, PatienceTicks, answered);

    /// <summary>Asks the gateway on the event loop of the key.</summary>
    public void Ask(SimNode node, StoreKey key, Func<Address, Message> question, long patienceTicks, Action<Message?> answered) =>
        Ask(node, node.Life?.GatewayOf(key) ?? default, question, patienceTicks, answered);

    /// <summary>
    /// Sends a request to any actor of a node; the continuation receives the response, or null after a timeout.
    /// </summary>
    public void Ask(SimNode node, Address place, Func<Address, Message> question, long patienceTicks, Action<Message?> answered)
    {
        // Positive numbers belong to calls of clients.
        int number = --_last;
        _waiting.Add(number, answered);
        world.After(node.IsUp ? patienceTicks : TimeSpan.TicksPerMillisecond, () => Answer(number, null));
        node.Life?.Post(place, question(new Address(node.Id, ActorRole.Caller, unchecked((ulong)number))), 0);
    }

    public void Answer(int number, Message? answer)
    {
        // After the responding turn, because the operator's next action may stop that process.
        if (_waiting.Remove(number, out Action<Message?>? answered))
            world.After(TimeSpan.TicksPerMicrosecond, () => answered(answer));
    }
}
