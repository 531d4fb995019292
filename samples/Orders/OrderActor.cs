using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Orders;

public sealed record OrderPlaced(string Item, int Units);

/// <summary>The history of one order. If two processes run it at once, the journal lets only one of them persist.</summary>
public sealed class OrderActor : ReceivePersistentActor
{
    private OrderPlaced? _placed;

    public OrderActor(string id)
    {
        PersistenceId = $"order-{id}";
        Recover<OrderPlaced>(placed => _placed = placed);
        Command<Order>(_ => _placed is not null, _ => Sender.Tell(_placed));
        Command<Order>(order => Persist(new OrderPlaced(order.Item, order.Units), placed => Sender.Tell(_placed = placed)));
    }

    public override string PersistenceId { get; }
}

public static class OrderActors
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Runs the actor for one request. A program with long-lived entities would use cluster sharding.</summary>
    public static async Task<OrderPlaced> PlaceAsync(ActorSystem system, string id, Order order)
    {
        IActorRef actor = system.ActorOf(Props.Create(() => new OrderActor(id)));
        try
        {
            return await actor.Ask<OrderPlaced>(order, Timeout);
        }
        finally
        {
            system.Stop(actor);
        }
    }
}

public sealed class Tagger : IWriteEventAdapter
{
    public const string Tag = "orders";

    private static readonly string[] Tags = [Tag];

    public string Manifest(object evt) => "";

    public object ToJournal(object evt) => new Tagged(evt, Tags);
}
