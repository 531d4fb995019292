using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Replica;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages that choose and find a primary, between the protocol's records and the wire's.</summary>
internal static class ElectionMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<PrimaryRequest>
        {
            Case = BodyCase.PrimaryRequest,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, message, sender) => envelope.PrimaryRequest = ToProto(message, sender),
            FromProto = (envelope, sender) => FromProto(envelope.PrimaryRequest, sender),
        },
        new MessageRegistration<PrimaryResponse>
        {
            Case = BodyCase.PrimaryResponse,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, message, sender) => envelope.PrimaryResponse = ToProto(message, sender),
            FromProto = (envelope, sender) => FromProto(envelope.PrimaryResponse, sender),
        },
        new MessageRegistration<PreVoteRequest>
        {
            Case = BodyCase.PreVoteRequest,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = ClassRules.Data,
            Response = new(typeof(PreVoteResponse), request => request.ReplyTo),
            PartitionKey = null,
            ToProto = (envelope, message, sender) => envelope.PreVoteRequest = ToProto(message, sender),
            FromProto = (envelope, sender) => FromProto(envelope.PreVoteRequest, sender),
        },
        new MessageRegistration<PreVoteResponse>
        {
            Case = BodyCase.PreVoteResponse,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, message, _) => envelope.PreVoteResponse = ToProto(message),
            FromProto = (envelope, _) => FromProto(envelope.PreVoteResponse),
        },
        new MessageRegistration<TermEnded>
        {
            Case = BodyCase.TermEnded,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, message, _) => envelope.TermEnded = ToProto(message),
            FromProto = (envelope, _) => FromProto(envelope.TermEnded),
        },
    ];

    public static V1.OrderRoute ToProto(OrderRoute route, NodeId sender) => new()
    {
        Origin = route.Origin == sender ? "" : route.Origin.Name,
        Owner = route.Owner == sender ? "" : route.Owner.Name,
        Via = route.Via?.Name ?? "",
    };

    public static OrderRoute FromProto(V1.OrderRoute? route, NodeId sender)
    {
        Fields.Require(route is not null, "a message about an order has a route", "none");
        return new(OptionalNode(route.Origin) ?? sender, OptionalNode(route.Owner) ?? sender, OptionalNode(route.Via));
    }

    /// <summary>A monotonic clock, far from an overflow.</summary>
    public static TimeSpan TimeOf(long ticks)
    {
        Fields.Require(ticks is >= 0 and < 1L << 60, "a monotonic clock is 0 to 2^60 ticks", ticks);
        return new TimeSpan(ticks);
    }

    public static int LoopsOf(uint loops) => Fields.IntOf(loops, 1, OrderRequest.LoopsMax, "a node has 1 to 4096 event loops");

    private static NodeId? OptionalNode(string name) => name.Length == 0 ? null : new NodeId(Fields.NodeNameOf(name));

    private static V1.PrimaryRequest ToProto(PrimaryRequest request, NodeId sender) =>
        new() { Route = ToProto(request.Route, sender), Insists = request.Insists, Ticket = request.Ticket };

    private static PrimaryRequest FromProto(V1.PrimaryRequest request, NodeId sender) =>
        new(FromProto(request.Route, sender), request.Insists, request.Ticket);

    private static V1.PrimaryResponse ToProto(PrimaryResponse response, NodeId sender) => new()
    {
        Route = ToProto(response.Route, sender),
        Ticket = response.Ticket,
        Answer = (uint)response.Answer,
        Primary = response.Primary.Name,
        Term = (uint)response.Term,
        NowTicks = response.Now.Ticks,
        Loops = (uint)response.Loops,
    };

    // After an answer of a newer release, another owner is asked.
    private static PrimaryResponse FromProto(V1.PrimaryResponse response, NodeId sender) => new(
        FromProto(response.Route, sender),
        response.Ticket,
        response.Answer <= (uint)PrimaryAnswer.NoVoters ? (PrimaryAnswer)response.Answer : PrimaryAnswer.Declined,
        new NodeId(Fields.NodeNameOf(response.Primary)),
        response.Term,
        TimeOf(response.NowTicks),
        LoopsOf(response.Loops));

    private static V1.PreVoteRequest ToProto(PreVoteRequest poll, NodeId sender) =>
        new() { Term = (uint)poll.Term, Ticket = poll.Ticket, ReplyTo = Fields.ToProto(poll.ReplyTo, sender) };

    private static PreVoteRequest FromProto(V1.PreVoteRequest poll, NodeId sender) =>
        new(poll.Term, poll.Ticket, Fields.FromProto(poll.ReplyTo, sender));

    private static V1.PreVoteResponse ToProto(PreVoteResponse poll) => new()
    {
        Ticket = poll.Ticket,
        CanVote = poll.CanVote,
        Promised = (uint)poll.Promised,
        Primary = poll.Primary?.Name ?? "",
        IsFull = poll.IsFull,
    };

    private static PreVoteResponse FromProto(V1.PreVoteResponse poll) =>
        new(poll.Ticket, poll.CanVote, poll.Promised, OptionalNode(poll.Primary)) { IsFull = poll.IsFull };

    private static V1.TermEnded ToProto(TermEnded ended) => new() { Primary = ended.Primary.Name, Term = (uint)ended.Term };

    private static TermEnded FromProto(V1.TermEnded ended) => new(new NodeId(Fields.NodeNameOf(ended.Primary)), ended.Term);
}
