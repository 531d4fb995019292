using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of strong buckets, between the protocol's records and the wire's.</summary>
internal static class RegisterMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<RegisterRequest>
        {
            Case = BodyCase.RegisterRequest,
            Version = WireCodec.VersionOfRegisters,
            TakenBy = [ActorRole.Replica, ActorRole.Order],
            Class = call => ClassRules.BySize(
                int.CreateSaturating(call.Request.Steps.Sum(static step => step.Value.Length) + (call.Operation?.Bytes ?? 0))),
            Response = new(typeof(RegisterResponse), call => call.ReplyTo),
            PartitionKey = call => call.Key,
            ToProto = (envelope, call, sender) => envelope.RegisterRequest = With(call.Operation, ToProto(call, sender), sender),
            FromProto = (envelope, sender) => FromProto(envelope.RegisterRequest, sender),
        },
        new MessageRegistration<RegisterResponse>
        {
            Case = BodyCase.RegisterResponse,
            Version = WireCodec.VersionOfRegisters,
            TakenBy = [ActorRole.Request],
            Class = done => ClassRules.BySize(done.Result.ValueOrDefault?.Steps.Sum(static step => step.Value.Length) ?? 0),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, done, _) => envelope.RegisterResponse = ToProto(done),
            FromProto = (envelope, _) => FromProto(envelope.RegisterResponse),
        },
        new MessageRegistration<RegisterVoteRequest>
        {
            Case = BodyCase.RegisterVoteRequest,
            Version = WireCodec.VersionOfRegisters,
            TakenBy = [ActorRole.Replica],
            Class = vote => ClassRules.BySize(vote.Value?.Payload.Length ?? vote.Object.Length),
            Response = new(typeof(RegisterVoteResponse), vote => vote.ReplyTo),
            PartitionKey = vote => vote.Key,
            ToProto = (envelope, vote, sender) => envelope.RegisterVoteRequest = ToProto(vote, sender),
            FromProto = (envelope, sender) => FromProto(envelope.RegisterVoteRequest, sender),
        },
        new MessageRegistration<RegisterVoteResponse>
        {
            Case = BodyCase.RegisterVoteResponse,
            Version = WireCodec.VersionOfRegisters,
            TakenBy = [ActorRole.Replica],
            Class = vote => ClassRules.BySize(vote.Value?.Payload.Length ?? vote.Object.Length),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, vote, _) => envelope.RegisterVoteResponse = ToProto(vote),
            FromProto = (envelope, _) => FromProto(envelope.RegisterVoteResponse),
        },
    ];

    // The frame limits the values.
    private static readonly KvLimits Limits = new(ValueBytesMax: int.MaxValue);

    private static V1.RegisterRequest ToProto(RegisterRequest call, NodeId sender) => new()
    {
        Bucket = call.Request.Bucket,
        Steps = { call.Request.Steps.Select(ToProto) },
        Id = call.Request.Id ?? "",
        TimeLeftTicks = call.Request.Timeout!.Value.Ticks,
        ObjectBytesMax = call.Request.ObjectBytesMax,
        NowMillis = call.NowMillis,
        IsClockAhead = call.IsClockAhead,
        StartByTicks = call.StartBy.Ticks,
        Ticket = call.Ticket,
        ReplyTo = Fields.ToProto(call.ReplyTo, sender),
    };

    private static RegisterRequest FromProto(V1.RegisterRequest call, NodeId sender)
    {
        var request = new StrongRequest(call.Bucket, [.. call.Steps.Select(FromProto)])
        {
            Id = Optional(call.Id),
            Timeout = new TimeSpan(call.TimeLeftTicks),
            ObjectBytesMax = call.ObjectBytesMax,
        };
        KvError? error = StrongChecks.Check(request, Limits);
        Fields.Require(error is null, "a forwarded request is valid", error?.Slug);
        StoreKey key = StoreKey.Holding(request.Bucket, request.Steps[0].Key.Span);
        return new(key, request, MillisOf(call.NowMillis), call.IsClockAhead, call.Ticket, Fields.FromProto(call.ReplyTo, sender))
        {
            Operation = OperationOf(call, request, key, sender),
            StartBy = ElectionMessages.TimeOf(call.StartByTicks),
        };
    }

    private static V1.RegisterRequest With(OrderedOperation? operation, V1.RegisterRequest call, NodeId sender)
    {
        if (operation is CommandOperation command)
            call.Command = TransactionMessages.ToProto(command);
        else if (operation is TransactionOperation step)
            call.Transaction = TransactionMessages.ToProto(step, sender);
        return call;
    }

    private static OrderedOperation? OperationOf(V1.RegisterRequest call, StrongRequest request, StoreKey key, NodeId sender)
    {
        if (call.Command is not { } command)
            return call.Transaction is { } step ? TransactionMessages.FromProto(step, key, sender) : null;
        CommandOperation operation = TransactionMessages.FromProto(command);
        Fields.Require(request is { Steps.Count: 1, Id: null }, "a command replaces one step; steps", request.Steps.Count);
        Fields.Require(operation.IsRead || !request.IsRead, "a command that writes replaces a write", request.Steps[0].Kind);
        return operation;
    }

    private static V1.RegisterStep ToProto(StrongStep step) => new()
    {
        Kind = (uint)step.Kind,
        Key = Fields.Opaque(step.Key),
        IfVersion = step.IfVersion ?? -1,
        FencingToken = step.FencingToken ?? 0,
        Value = Fields.Opaque(step.Value),
        ContentType = step.ContentType ?? "",
        ExpiresAtMillis = step.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0,
        WrittenAtMillis = step.WrittenAt is { } written ? Math.Max(1, written.ToUnixTimeMilliseconds()) : 0,
        Owner = step.Owner ?? "",
        LeaseTicks = step.Lease.Ticks,
        WaitTicks = step.WaitTime.Ticks,
        Part = Fields.Opaque(step.Part is { } query ? PartCodec.Encode(query) : []),
        Waits = step.Waits,
    };

    private static StrongStep FromProto(V1.RegisterStep step) => new((StepKind)step.Kind, step.Key.Memory)
    {
        IfVersion = step.IfVersion == -1 ? null : step.IfVersion,
        FencingToken = step.FencingToken == 0 ? null : step.FencingToken,
        Value = step.Value.Memory,
        ContentType = Optional(step.ContentType),
        ExpiresAt = step.ExpiresAtMillis == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(MillisOf(step.ExpiresAtMillis)),
        WrittenAt = step.WrittenAtMillis == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(MillisOf(step.WrittenAtMillis)),
        Owner = Optional(step.Owner),
        Lease = new TimeSpan(step.LeaseTicks),
        WaitTime = new TimeSpan(step.WaitTicks),
        Part = step.Part.IsEmpty ? null : QueryOf(step.Part.ToByteArray()),
        Waits = step.Waits,
    };

    private static V1.RegisterResponse ToProto(RegisterResponse done) => done.Result.TryGetValue(out StrongResult? result, out var error)
        ? new() { Ticket = done.Ticket, Result = Fields.Opaque(RegisterCodec.Encode(result)) }
        : new() { Ticket = done.Ticket, Error = GatewayMessages.ToProto(error), ObjectBytes = error.ObjectBytes };

    private static RegisterResponse FromProto(V1.RegisterResponse done)
    {
        if (done.Error is not null)
            return new(GatewayMessages.FromProto(done.Error) with { ObjectBytes = Fields.BytesOf(done.ObjectBytes) }, done.Ticket);
        StrongResult? result = RegisterCodec.DecodeResult(done.Result.Memory);
        Fields.Require(result is not null, "a response has an error or a result; bytes", done.Result.Length);
        return new(result, done.Ticket);
    }

    private static V1.RegisterVoteRequest ToProto(RegisterVoteRequest vote, NodeId sender) => new()
    {
        Key = Fields.Opaque(vote.Key.Bytes),
        Kind = (uint)vote.Kind,
        Ballot = vote.Ballot,
        Known = vote.Known,
        Value = vote.Value is null ? null : GatewayMessages.ToProto(vote.Value),
        Object = Fields.Opaque(vote.Object),
        Ticket = vote.Ticket,
        ReplyTo = Fields.ToProto(vote.ReplyTo, sender),
        Epoch = vote.Epoch,
    };

    private static RegisterVoteRequest FromProto(V1.RegisterVoteRequest vote, NodeId sender)
    {
        StoreKey key = Fields.KeyOf(vote.Key);
        var kind = (VoteKind)Fields.IntOf(vote.Kind, 0, (int)VoteKind.Accept, "a vote is a read, a prepare or an accept");
        bool hasRound = RegisterState.RoundOf(vote.Ballot) is > 0 and <= RegisterState.RoundMax;
        Fields.Require(key.IsStrong, "a vote is about a strong key", key);
        Fields.Require(kind == VoteKind.Read || (hasRound && vote.Known < vote.Ballot), "a ballot follows the known one", vote.Ballot);
        Fields.Require(kind == VoteKind.Accept == (vote.Value is not null || !vote.Object.IsEmpty), "only an accept has a value", kind);
        Address replyTo = Fields.FromProto(vote.ReplyTo, sender);
        return new(key, kind, vote.Ballot, vote.Known, ValueOf(vote.Value), vote.Ticket, replyTo, Fields.EpochOf(vote.Epoch))
        {
            Object = vote.Object.Memory,
        };
    }

    private static V1.RegisterVoteResponse ToProto(RegisterVoteResponse vote) => new()
    {
        Ticket = vote.Ticket,
        Outcome = (uint)vote.Outcome,
        Promised = vote.Promised,
        Accepted = vote.Accepted,
        Value = vote.Value is null ? null : GatewayMessages.ToProto(vote.Value),
        Object = Fields.Opaque(vote.Object),
    };

    // An outcome of a newer release is no vote.
    public static RegisterOutcome OutcomeOf(uint outcome) =>
        outcome <= (uint)RegisterOutcome.DiskFull ? (RegisterOutcome)outcome : RegisterOutcome.Unsure;

    private static RegisterVoteResponse FromProto(V1.RegisterVoteResponse vote) => new(
        vote.Ticket,
        OutcomeOf(vote.Outcome),
        vote.Promised,
        vote.Accepted,
        ValueOf(vote.Value))
    {
        Object = vote.Object.Memory,
    };

    private static PartQuery QueryOf(byte[] bytes)
    {
        PartQuery? query = PartCodec.DecodeQuery(bytes);
        Fields.Require(query is not null, "a part is a query; bytes", bytes.Length);
        return query;
    }

    private static ValueContent? ValueOf(V1.Content? value) => value is null ? null : GatewayMessages.FromProto(value);

    private static string? Optional(string text) => text.Length == 0 ? null : text;

    private static long MillisOf(long millis)
    {
        Fields.Require(millis is >= 0 and <= ValueContent.LastMillis, "a time is in the years 1970 to 9999", millis);
        return millis;
    }
}
