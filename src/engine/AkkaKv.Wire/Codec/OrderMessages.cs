using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of ordered writes, between the protocol's records and the wire's.</summary>
internal static class OrderMessages
{
    // In the place of a vote's kind.
    private const int AcceptIntoReserve = 3;

    // The flags of a vote.
    private const int VoteIsRefilling = 1;
    private const int VoteHasKeys = 2;

    private enum ResultKind
    {
        None,
        Done,
        Error,
    }

    // Added to W, so that other requests need no further field.
    private const int EachDatacenter = QuorumRules.ReplicasMax + 1;

    public static void PackAfterRoute(ref PackedWriter writer, OrderRequest request)
    {
        writer.Block(request.Key.Span);
        if (request.Operation is CommandOperation command)
        {
            PackCommand(ref writer, command);
        }
        else
        {
            writer.Count(0);
            writer.Block(OperationOf(request).ToByteArray());
        }

        PackVotes(ref writer, request);
        writer.Number(request.Term);
        writer.Fixed((ulong)request.Deadline.Ticks);
        writer.Fixed(request.Ticket);
        writer.Flag(request.WithoutContext);
    }

    public static OrderRequest UnpackAfterRoute(ref PackedReader reader, OrderRoute route)
    {
        StoreKey key = reader.Key();
        Fields.Require(!key.IsStrong, "an ordered write is about an ordinary key", key);
        OrderedOperation operation = reader.Length() is > 0 and var parts
            ? UnpackCommand(ref reader, parts)
            : OperationOf(reader.Proto(V1.OrderedOperation.Parser), key, route.Origin);
        (int w, bool needsEach) = UnpackVotes(ref reader);
        return new(route, key, operation, w, reader.Number32(), new TimeSpan((long)reader.Fixed()), reader.Fixed())
        {
            NeedsEachDatacenter = needsEach,
            WithoutContext = reader.Flag(),
        };
    }

    public static void PackVotes(ref PackedWriter writer, OrderRequest request) =>
        writer.Count(request.W + (request.NeedsEachDatacenter ? EachDatacenter : 0));

    public static (int W, bool NeedsEachDatacenter) UnpackVotes(ref PackedReader reader)
    {
        int w = reader.Count(1, EachDatacenter + QuorumRules.ReplicasMax, "W is 1 to 15");
        Fields.Require(w != EachDatacenter, "W is 1 to 15", w);
        return (w % EachDatacenter, w > EachDatacenter);
    }

    public static void PackCommand(ref PackedWriter writer, CommandOperation command)
    {
        writer.Count(command.Parts.Length);
        PackParts(ref writer, command);
    }

    public static void PackParts(ref PackedWriter writer, CommandOperation command)
    {
        foreach (byte[] part in command.Parts)
            writer.Block(part);
        writer.Flag(command.IsResp3);
    }

    /// <param name="count">The number of its parts, which the caller has read.</param>
    public static CommandOperation UnpackCommand(ref PackedReader reader, int count)
    {
        var parts = new byte[count][];
        for (int at = 0; at < parts.Length; at++)
            parts[at] = at == 0 ? reader.CommandName() : reader.Bytes();
        return new CommandOperation(parts, reader.Flag());
    }

    public static void Pack(ref PackedWriter writer, OrderRequest request)
    {
        writer.Route(request.Route);
        PackAfterRoute(ref writer, request);
    }

    public static OrderRequest UnpackOrderRequest(ref PackedReader reader) => UnpackAfterRoute(ref reader, reader.Route());

    public static V1.WriteOperation ToProto(WriteOperation write)
    {
        var proto = new V1.WriteOperation { Content = GatewayMessages.ToProto(write.Content), Requires = (uint)write.Requires };
        Fields.AddVector(write.Context, proto.Context);
        return proto;
    }

    public static WriteOperation FromProto(V1.WriteOperation? write)
    {
        Fields.Require(write?.Content is not null, "an operation is complete", "none");
        var requires = (WriteRequirement)Fields.IntOf(write.Requires, 0, (int)WriteRequirement.Read, "a requirement is known");
        return new WriteOperation(GatewayMessages.FromProto(write.Content), Fields.VectorOf(write.Context), requires);
    }

    private static V1.OrderedOperation OperationOf(OrderRequest request) => request.Operation is WriteOperation write
        ? new() { Write = ToProto(write) }
        : new() { Transaction = TransactionMessages.ToProto((TransactionOperation)request.Operation, request.Route.Origin) };

    private static OrderedOperation OperationOf(V1.OrderedOperation request, StoreKey key, NodeId origin) =>
        request.Transaction is { } step ? TransactionMessages.FromProto(step, key, origin) : FromProto(request.Write);

    public static void Pack(ref PackedWriter writer, OrderResponse response)
    {
        writer.Route(response.Route);
        writer.Fixed(response.Ticket);
        writer.Fixed((ulong)response.Now.Ticks);
        PackOutcome(ref writer, response.Result);
    }

    public static void PackOutcome(ref PackedWriter writer, KvResult<OperationResult>? outcome)
    {
        writer.Count((int)(outcome is not { } known ? ResultKind.None : known.IsSuccess ? ResultKind.Done : ResultKind.Error));
        if (outcome?.Error is { } error)
            writer.Block(GatewayMessages.ToProto(error).ToByteArray());
        if (outcome?.ValueOrDefault is { } result)
            PackResult(ref writer, result);
    }

    public static void PackResult(ref PackedWriter writer, OperationResult result)
    {
        writer.Count(result.Change is { } change ? 1 + (int)change : 0);
        writer.Count(result.Seen.Newest.Length);
        foreach (Dot dot in result.Seen.Newest)
        {
            writer.Fixed(dot.Writer);
            writer.Number(dot.Counter);
        }

        writer.Block(result.Reply.Span);
        writer.Count(result.Siblings);
        writer.Count(result.SiblingsReplaced);
        writer.Flag(result.IsStructured);
    }

    public static OrderResponse UnpackOrderResponse(ref PackedReader reader)
    {
        (OrderRoute route, ulong ticket, TimeSpan now) = (reader.Route(), reader.Fixed(), Fields.TimeOf((long)reader.Fixed()));
        return new(route, ticket, UnpackOutcome(ref reader), now);
    }

    public static KvResult<OperationResult>? UnpackOutcome(ref PackedReader reader)
    {
        var kind = (ResultKind)reader.Count(0, (int)ResultKind.Error, "the kind of a result is known");
        KvResult<OperationResult>? result = default;
        if (kind == ResultKind.Error)
            result = (KvResult<OperationResult>)GatewayMessages.FromProto(reader.Proto(V1.Error.Parser));
        else if (kind == ResultKind.Done)
            result = (KvResult<OperationResult>)UnpackResult(ref reader);
        return result;
    }

    public static OperationResult UnpackResult(ref PackedReader reader)
    {
        KeyEventKind? change = reader.Number32() is > 0 and var number ? (KeyEventKind)(number - 1) : null;
        Fields.Require(change is null or KeyEventKind.Put or KeyEventKind.Update or KeyEventKind.Delete, "a change is a write", change);
        Span<Dot> newest = stackalloc Dot[reader.Length(max: VersionVector.WritersMax)];
        foreach (ref Dot dot in newest)
            dot = new Dot(reader.Fixed(), reader.Number());
        return new(reader.Bytes())
        {
            Change = change,
            Seen = Fields.VectorOf(newest),
            Siblings = reader.Count(0, int.MaxValue, "siblings are counted in 31 bits"),
            SiblingsReplaced = reader.Count(0, int.MaxValue, "siblings are counted in 31 bits"),
            IsStructured = reader.Flag(),
        };
    }

    public static void Pack(ref PackedWriter writer, OrderVoteRequest vote)
    {
        writer.Block(vote.Key.Span);
        writer.Count(vote.UsesReserve ? AcceptIntoReserve : (int)vote.Kind);
        writer.Number(vote.Term);
        writer.Block(vote.Object.Span);
        writer.Fixed(vote.Ticket);
        writer.Address(vote.ReplyTo);
        writer.Number((ulong)vote.Epoch);
        writer.Number(vote.KnownVersion);
    }

    public static OrderVoteRequest UnpackOrderVoteRequest(ref PackedReader reader)
    {
        StoreKey key = reader.Key();
        int code = reader.Count(0, AcceptIntoReserve, "a vote is a read, a prepare or an accept");
        VoteKind kind = code == AcceptIntoReserve ? VoteKind.Accept : (VoteKind)code;
        uint term = reader.Number32();
        bool isAboutPromise = kind == VoteKind.Prepare || (kind == VoteKind.Read && RegisterState.IsTermKey(key));
        Fields.Require(isAboutPromise || !key.IsStrong, "an ordered write is about an ordinary key", key);
        Fields.Require(term > 0, "a term starts at 1", term);
        return new(key, kind, term, reader.Bytes(), reader.Fixed(), reader.Address(), reader.Epoch())
        {
            KnownVersion = reader.Number(),
            UsesReserve = code == AcceptIntoReserve,
        };
    }

    public static void Pack(ref PackedWriter writer, OrderVoteResponse vote)
    {
        writer.Fixed(vote.Ticket);
        writer.Count((int)vote.Outcome);
        writer.Number((uint)vote.Promised);
        writer.Block(vote.Object.Span);
        writer.Number(vote.Version);
        writer.Count((vote.IsRefilling ? VoteIsRefilling : 0) | (vote.Keys != 0 ? VoteHasKeys : 0));
        if (vote.Keys != 0)
            writer.Fixed(vote.Keys);
    }

    public static OrderVoteResponse UnpackOrderVoteResponse(ref PackedReader reader)
    {
        (ulong ticket, RegisterOutcome outcome) = (reader.Fixed(), RegisterMessages.OutcomeOf(reader.Number32()));
        (uint promised, byte[] held, ulong version) = (reader.Number32(), reader.Bytes(), reader.Number());
        int flags = reader.Count(0, VoteIsRefilling | VoteHasKeys, "a vote has two flags");
        return new(ticket, outcome, promised)
        {
            Object = held,
            Version = version,
            IsRefilling = (flags & VoteIsRefilling) != 0,
            Keys = (flags & VoteHasKeys) != 0 ? reader.Fixed() : 0,
        };
    }
}
