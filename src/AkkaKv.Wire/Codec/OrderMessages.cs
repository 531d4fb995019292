using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of ordered writes, between the protocol's records and the wire's.</summary>
internal static class OrderMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<OrderRequest>
        {
            Case = BodyCase.OrderRequest,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = request => ClassRules.BySize(int.CreateSaturating(request.Operation.Bytes)),
            Response = null,
            PartitionKey = request => request.Key,
            ToProto = (envelope, message, sender) => envelope.OrderRequest = ToProto(message, sender),
            FromProto = (envelope, sender) => FromProto(envelope.OrderRequest, sender),
        },
        new MessageRegistration<OrderResponse>
        {
            Case = BodyCase.OrderResponse,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = response => ClassRules.BySize(response.Result?.ValueOrDefault?.Reply.Length ?? 0),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, message, sender) => envelope.OrderResponse = ToProto(message, sender),
            FromProto = (envelope, sender) => FromProto(envelope.OrderResponse, sender),
        },
        new MessageRegistration<OrderVoteRequest>
        {
            Case = BodyCase.OrderVoteRequest,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Replica],
            Class = vote => ClassRules.BySize(vote.Object.Length),
            Response = new(typeof(OrderVoteResponse), request => request.ReplyTo),
            PartitionKey = request => request.Key,
            ToProto = (envelope, message, sender) => envelope.OrderVoteRequest = ToProto(message, sender),
            FromProto = (envelope, sender) => FromProto(envelope.OrderVoteRequest, sender),
        },
        new MessageRegistration<OrderVoteResponse>
        {
            Case = BodyCase.OrderVoteResponse,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = vote => ClassRules.BySize(vote.Object.Length),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, message, _) => envelope.OrderVoteResponse = ToProto(message),
            FromProto = (envelope, _) => FromProto(envelope.OrderVoteResponse),
        },
    ];

    private static V1.OrderRequest ToProto(OrderRequest request, NodeId sender)
    {
        var proto = new V1.OrderRequest
        {
            Route = ElectionMessages.ToProto(request.Route, sender),
            Key = Fields.Opaque(request.Key.Bytes),
            W = (uint)request.W,
            Term = (uint)request.Term,
            DeadlineTicks = request.Deadline.Ticks,
            Ticket = request.Ticket,
            Hold = request.Operation.Hold,
        };
        switch (request.Operation)
        {
            case WriteOperation write:
                proto.Write = new() { Content = GatewayMessages.ToProto(write.Content), Requires = (uint)write.Requires };
                Fields.AddVector(write.Context, proto.Write.Context);
                break;
            case CommandOperation command:
                proto.Command = new() { IsResp3 = command.IsResp3 };
                foreach (byte[] part in command.Parts)
                    proto.Command.Parts.Add(Fields.Opaque(part));
                break;
            case HoldOperation hold: proto.HoldsOthers = hold.HoldsOthers; break;
            default: proto.Releases = true; break;
        }

        return proto;
    }

    private static OrderRequest FromProto(V1.OrderRequest request, NodeId sender)
    {
        StoreKey key = Fields.KeyOf(request.Key);
        Fields.Require(!key.IsStrong, "an ordered write is about an ordinary key", key);
        return new(
            ElectionMessages.FromProto(request.Route, sender),
            key,
            OperationOf(request),
            Fields.IntOf(request.W, 1, QuorumRules.ReplicasMax, "W is 1 to 15"),
            request.Term,
            new TimeSpan(request.DeadlineTicks),
            request.Ticket);
    }

    private static OrderedOperation OperationOf(V1.OrderRequest request)
    {
        if (request.Command is { Parts.Count: > 0 } command)
            return new CommandOperation([.. command.Parts.Select(static part => part.ToByteArray())], command.IsResp3);
        if (request.Write is { Content: not null } write)
        {
            var requires = (WriteRequirement)Fields.IntOf(write.Requires, 0, (int)WriteRequirement.SameBallot, "a requirement is known");
            return new WriteOperation(GatewayMessages.FromProto(write.Content), Fields.VectorOf(write.Context), requires)
            {
                Hold = request.Hold,
            };
        }

        Fields.Require(request.Hold > 0 && (request.Releases || request.HasHoldsOthers), "an operation is complete", request.OperationCase);
        OrderedOperation hold = request.Releases ? new ReleaseOperation() : new HoldOperation(request.HoldsOthers);
        return hold with { Hold = request.Hold };
    }

    private static V1.OrderResponse ToProto(OrderResponse response, NodeId sender)
    {
        var proto = new V1.OrderResponse
        {
            Route = ElectionMessages.ToProto(response.Route, sender),
            Ticket = response.Ticket,
            NowTicks = response.Now.Ticks,
        };
        if (response.Result?.Error is { } error)
            proto.Error = GatewayMessages.ToProto(error);
        if (response.Result?.ValueOrDefault is not { } result)
            return proto;
        proto.Result = new()
        {
            Reply = Fields.Opaque(result.Reply),
            Siblings = (uint)result.Siblings,
            SiblingsReplaced = (uint)result.SiblingsReplaced,
            IsStructured = result.IsStructured,
        };
        if (result.Change is { } change)
            proto.Result.Change = (uint)change;
        Fields.AddVector(result.Seen, proto.Result.Seen);
        return proto;
    }

    private static OrderResponse FromProto(V1.OrderResponse response, NodeId sender)
    {
        KvResult<OperationResult>? result = default;
        if (response.Error is { } error)
            result = (KvResult<OperationResult>)GatewayMessages.FromProto(error);
        else if (response.Result is { } done)
            result = (KvResult<OperationResult>)FromProto(done);
        return new(ElectionMessages.FromProto(response.Route, sender), response.Ticket, result, ElectionMessages.TimeOf(response.NowTicks));
    }

    private static OperationResult FromProto(V1.OperationResult result)
    {
        KeyEventKind? change = result.HasChange ? (KeyEventKind)result.Change : null;
        Fields.Require(change is null or KeyEventKind.Put or KeyEventKind.Update or KeyEventKind.Delete, "a change is a write", change);
        return new(result.Reply.Memory)
        {
            Change = change,
            Seen = Fields.VectorOf(result.Seen),
            Siblings = Fields.IntOf(result.Siblings, 0, int.MaxValue, "siblings are counted in 31 bits"),
            SiblingsReplaced = Fields.IntOf(result.SiblingsReplaced, 0, int.MaxValue, "siblings are counted in 31 bits"),
            IsStructured = result.IsStructured,
        };
    }

    private static V1.OrderVoteRequest ToProto(OrderVoteRequest vote, NodeId sender) => new()
    {
        Key = Fields.Opaque(vote.Key.Bytes),
        Kind = (uint)vote.Kind,
        Term = (uint)vote.Term,
        Object = Fields.Opaque(vote.Object),
        Ticket = vote.Ticket,
        ReplyTo = Fields.ToProto(vote.ReplyTo, sender),
        Epoch = vote.Epoch,
        KnownVersion = vote.KnownVersion,
    };

    private static OrderVoteRequest FromProto(V1.OrderVoteRequest vote, NodeId sender)
    {
        StoreKey key = Fields.KeyOf(vote.Key);
        var kind = (VoteKind)Fields.IntOf(vote.Kind, 0, (int)VoteKind.Accept, "a vote is a read, a prepare or an accept");
        Fields.Require(kind == VoteKind.Prepare || !key.IsStrong, "an ordered write is about an ordinary key", key);
        Fields.Require(vote.Term > 0, "a term starts at 1", vote.Term);
        Address replyTo = Fields.FromProto(vote.ReplyTo, sender);
        return new(key, kind, vote.Term, vote.Object.Memory, vote.Ticket, replyTo, Fields.EpochOf(vote.Epoch))
        {
            KnownVersion = vote.KnownVersion,
        };
    }

    private static V1.OrderVoteResponse ToProto(OrderVoteResponse vote) => new()
    {
        Ticket = vote.Ticket,
        Outcome = (uint)vote.Outcome,
        Promised = (uint)vote.Promised,
        Object = Fields.Opaque(vote.Object),
        Version = vote.Version,
        IsRefilling = vote.IsRefilling,
    };

    private static OrderVoteResponse FromProto(V1.OrderVoteResponse vote) =>
        new(vote.Ticket, RegisterMessages.OutcomeOf(vote.Outcome), vote.Promised)
        {
            Object = vote.Object.Memory,
            Version = vote.Version,
            IsRefilling = vote.IsRefilling,
        };
}
