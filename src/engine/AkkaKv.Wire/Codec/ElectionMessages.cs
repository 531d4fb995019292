using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Replica;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages that choose and find a primary, between the protocol's records and the wire's.</summary>
internal static class ElectionMessages
{
    [Converts]
    public static V1.OrderRoute ToProto(OrderRoute route, NodeId sender) => new()
    {
        Origin = route.Origin == sender ? "" : route.Origin.Name,
        Owner = route.Owner == sender ? "" : route.Owner.Name,
        Via = route.Via?.Name ?? "",
    };

    [Converts]
    public static OrderRoute FromProto(V1.OrderRoute? route, NodeId sender)
    {
        Fields.Require(route is not null, "a message about an order has a route", "none");
        return new(OptionalNode(route.Origin) ?? sender, OptionalNode(route.Owner) ?? sender, OptionalNode(route.Via));
    }

    public static int LoopsOf(uint loops) => Fields.IntOf(loops, 1, OrderRequest.LoopsMax, "a node has 1 to 4096 event loops");

    [Checks]
    public static void Check(V1.PrimaryResponse response)
    {
        Fields.TimeOf(response.NowTicks);
        LoopsOf(response.Loops);
    }

    // After an answer of a newer release, another owner is asked.
    [Converts]
    public static PrimaryAnswer AnswerOf(uint answer) =>
        answer <= (uint)PrimaryAnswer.NoVoters ? (PrimaryAnswer)answer : PrimaryAnswer.Declined;

    // Its other members stay on their node.
    [Converts]
    public static V1.PreVoteRequest ToProto(PreVoteRequest poll, NodeId sender) =>
        new() { Term = (uint)poll.Term, Ticket = poll.Ticket, ReplyTo = Fields.ToProto(poll.ReplyTo, sender) };

    [Converts]
    public static PreVoteRequest FromProto(V1.PreVoteRequest poll, NodeId sender) =>
        new(poll.Term, poll.Ticket, Fields.FromProto(poll.ReplyTo, sender));

    private static NodeId? OptionalNode(string name) => name.Length == 0 ? null : Fields.NodeOf(name);
}
