using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Versions;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of strong buckets, between the protocol's records and the wire's.</summary>
internal static class RegisterMessages
{
    // The frame limits the values.
    private static readonly KvLimits Limits = new(ValueBytesMax: int.MaxValue);

    [Converts]
    public static V1.RegisterSnapshotRequest ToProto(RegisterSnapshotRequest read, NodeId sender) =>
        new() { Request = ToProto(read.Request, nowMillis: 0, isClockAhead: false), ReplyTo = Fields.ToProto(read.ReplyTo, sender) };

    [Converts]
    public static RegisterSnapshotRequest FromProto(V1.RegisterSnapshotRequest read, NodeId sender)
    {
        StrongRequest request = RequestOf(read.Request ?? new());
        Fields.Require(RegisterSnapshots.NodeOf(request) is not null, "a read of a snapshot names it; steps", request.Steps.Count);
        return new(RegisterOf(request), request, Fields.FromProto(read.ReplyTo, sender));
    }

    /// <summary>A task travels without a timeout, because the request to its leader has the time that is left.</summary>
    public static void Pack(ref PackedWriter writer, RegisterTask task)
    {
        V1.RegisterRequest proto = ToProto(task.Request, task.NowMillis, task.IsClockAhead);
        if (task.Command is { } command)
            proto.Command = OperationFields.ToProto(command);
        writer.Block(proto.ToByteArray());
    }

    public static RegisterTask UnpackTask(ref PackedReader reader)
    {
        V1.RegisterRequest call = reader.Proto(V1.RegisterRequest.Parser);
        StrongRequest request = RequestOf(call);
        return new(RegisterOf(request), request, MillisOf(call.NowMillis), call.IsClockAhead, CommandOf(call, request));
    }

    private static V1.RegisterRequest ToProto(StrongRequest request, long nowMillis, bool isClockAhead) => new()
    {
        Bucket = request.Bucket,
        Steps = { request.Steps.Select(ToProto) },
        Id = request.Id ?? "",
        ObjectBytesMax = request.ObjectBytesMax,
        NowMillis = nowMillis,
        IsClockAhead = isClockAhead,
    };

    private static StrongRequest RequestOf(V1.RegisterRequest call)
    {
        var request = new StrongRequest(call.Bucket, [.. call.Steps.Select(FromProto)])
        {
            Id = Optional(call.Id),
            ObjectBytesMax = call.ObjectBytesMax,
        };
        KvError? error = StrongChecks.Check(request, Limits);
        Fields.Require(error is null, "a forwarded request is valid", error?.Slug);
        return request;
    }

    private static StoreKey RegisterOf(StrongRequest request) => StoreKey.Holding(request.Bucket, request.Steps[0].Key.Span);

    private static CommandOperation? CommandOf(V1.RegisterRequest call, StrongRequest request)
    {
        if (call.Command is not { } command)
            return null;
        CommandOperation operation = OperationFields.FromProto(command);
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
        Amount = step.Amount,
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
        Amount = step.Amount,
    };

    [Converts]
    public static V1.RegisterResponse ToProto(RegisterResponse done) => done.Result.TryGetValue(out StrongResult? result, out var error)
        ? new() { Result = Fields.Opaque(RegisterCodec.Encode(result)) }
        : new() { Error = GatewayMessages.ToProto(error), ObjectBytes = error.ObjectBytes };

    [Converts]
    public static RegisterResponse FromProto(V1.RegisterResponse done)
    {
        if (done.Error is not null)
            return new(GatewayMessages.FromProto(done.Error) with { ObjectBytes = Fields.BytesOf(done.ObjectBytes) });
        StrongResult? result = RegisterCodec.DecodeResult(done.Result.Memory);
        Fields.Require(result is not null, "a response has an error or a result; bytes", done.Result.Length);
        return new(result);
    }

    private static PartQuery QueryOf(byte[] bytes)
    {
        PartQuery? query = PartCodec.DecodeQuery(bytes);
        Fields.Require(query is not null, "a part is a query; bytes", bytes.Length);
        return query;
    }

    private static string? Optional(string text) => text.Length == 0 ? null : text;

    private static long MillisOf(long millis)
    {
        Fields.Require(millis is >= 0 and <= ValueContent.LastMillis, "a time is in the years 1970 to 9999", millis);
        return millis;
    }
}
