using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ids;

/// <summary>The addresses of a node's id actors, under <see cref="ActorRole.Ids"/>. The numbers travel between nodes.</summary>
public static class IdAddresses
{
    private const ulong SnowflakeNumber = 0;
    private const ulong TicketsNumber = 1;
    private const ulong IncrementNumber = 2;
    private const ulong TicketGatewayNumber = 3;
    private const ulong GrantsNumber = 4;

    /// <summary>Snowflake ids of a node.</summary>
    public static Address Snowflake(NodeId node) => new(node, ActorRole.Ids, SnowflakeNumber);

    /// <summary>The counter of tickets; only on the ticket nodes.</summary>
    public static Address Tickets(NodeId node) => new(node, ActorRole.Ids, TicketsNumber);

    /// <summary>The node's counter of the multi-master increment.</summary>
    public static Address Increment(NodeId node) => new(node, ActorRole.Ids, IncrementNumber);

    internal static Address CounterOf(NodeId node, CounterKind kind) => kind == CounterKind.Tickets ? Tickets(node) : Increment(node);

    /// <summary>Takes the ticket requests of a node's own clients and forwards them to a ticket node.</summary>
    public static Address TicketGateway(NodeId node) => new(node, ActorRole.Ids, TicketGatewayNumber);

    /// <summary>Grants a node its worker number.</summary>
    public static Address Grants(NodeId node) => new(node, ActorRole.Ids, GrantsNumber);
}
