using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>A client that requests unique ids from one node after another: one, some, or very many.</summary>
internal sealed class IdSession(SimWorld world, IdShape shape, int number)
{
    // A request is refused after at most a second; slow nodes and message delays add to that.
    private const long PatienceTicks = 3 * TimeSpan.TicksPerSecond;

    private readonly RandomSource _random = world.Streams.Of("id-session", number);
    private ulong _tickets;
    private bool _stopped;

    public void Start() => Think();

    /// <summary>Sends no further requests.</summary>
    public void Stop() => _stopped = true;

    private void Think() => world.After((long)(shape.ThinkMillis * 2 * TimeSpan.TicksPerMillisecond * _random.NextDouble()) + 1, AskOne);

    private void AskOne()
    {
        SimNode[] deployed = [.. world.Deployed];
        if (_stopped || deployed.Length == 0)
            return;
        SimNode node = deployed[_random.Next(deployed.Length)];
        int count = _random.Next(20) switch
        {
            0 => _random.Between(1, IdOptions.CountMax / (shape.Layout.SequenceBits < 8 ? 100 : 1)),
            < 8 => _random.Between(2, 50),
            _ => 1,
        };
        Address place = PlaceOn(node.Id);
        Ask(world, node, place, place == IdAddresses.Snowflake(node.Id) ? count : Math.Min(count, 50), ++_tickets, _ => Think());
    }

    // Some nodes only, where the other schemes have a generator on some nodes only.
    private Address PlaceOn(NodeId node) => !shape.Counts || _random.Chance(0.7)
        ? IdAddresses.Snowflake(node)
        : _random.Chance(0.5) ? IdAddresses.TicketGateway(node) : IdAddresses.Increment(node);

    /// <summary>
    /// Requests ids from a node and checks that a response arrives; the continuation receives it, or null.
    /// </summary>
    public static void Ask(SimWorld world, SimNode node, Address place, int count, ulong ticket, Action<IdsResponse?> answered)
    {
        NodeLifecycle? life = node.Life;
        long askedAt = world.Now;
        world.Calls.Ask(node, place, replyTo => new IdsRequest(count, ticket, replyTo), PatienceTicks, answer =>
        {
            var told = (IdsResponse?)answer;
            if (told is { Refusal: null })
                world.Observers.Notify(observer => observer.IdsReceived(node, place.Number, count, told.Ranges));
            else if (told is null && life is not null && node.Life == life && node.PausedUntil <= askedAt)
                world.Fail("every request is answered by its deadline", $"{node.Id} did not answer a question for {count} ids, of {place}");
            answered(told);
        });
    }
}
