using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>The messages about strong keys and locks.</summary>
internal static class StrongParts
{
    public static void Write(KvExecute execute, V1.Envelope envelope)
    {
        StrongRequest request = execute.Request;
        var proto = new V1.ExecuteRequest { Bucket = request.Bucket, Steps = { request.Steps.Select(ToProto) } };
        if (request.Id is { } id)
            proto.Id = id;
        if (request.Timeout is { } timeout)
            proto.TimeoutMillis = Parts.MillisOf(timeout);
        if (execute.ResultBytesMax is { } bytes)
            proto.ResultBytesMax = bytes;
        envelope.ExecuteRequest = proto;
    }

    // Null for a step of a newer release.
    public static KvExecute? ReadRequest(V1.Envelope envelope)
    {
        V1.ExecuteRequest proto = envelope.ExecuteRequest;
        var request = new StrongRequest(proto.Bucket, [.. proto.Steps.Select(FromProto)])
        {
            Id = proto.HasId ? proto.Id : null,
            Timeout = proto.HasTimeoutMillis ? Parts.SpanOf(proto.TimeoutMillis) : null,
        };
        return request.Steps.All(static step => Enum.IsDefined(step.Kind))
            ? new KvExecute(request) { ResultBytesMax = proto.HasResultBytesMax ? proto.ResultBytesMax : null }
            : null;
    }

    public static void Write(KvExecuteResponse response, V1.Envelope envelope) => envelope.ExecuteResponse = new V1.ExecuteResponse
    {
        Error = Parts.ToProto(response.Error),
        Key = Parts.RepeatedKey(response.Key),
        Succeeded = response.Result is { Succeeded: true },
        Steps = { (response.Result?.Steps ?? []).Select(ToProto) },
    };

    public static KvExecuteResponse ReadResponse(V1.Envelope envelope)
    {
        V1.ExecuteResponse proto = envelope.ExecuteResponse;
        StrongResult? result = proto.Error is null ? new(proto.Succeeded, [.. proto.Steps.Select(FromProto)]) : null;
        return new(result, Parts.FromProto(proto.Error)) { Key = Parts.OptionalKey(proto.Key) };
    }

    private static V1.Step ToProto(StrongStep step)
    {
        var proto = new V1.Step
        {
            Kind = (int)step.Kind,
            Key = Parts.Opaque(step.Key),
            Value = Parts.Opaque(step.Value),
            LeaseMillis = Parts.MillisOf(step.Lease),
            Waits = step.Waits,
            WaitMillis = Parts.MillisOf(step.WaitTime),
        };
        if (step.IfVersion is { } version)
            proto.IfVersion = version;
        if (step.FencingToken is { } token)
            proto.FencingToken = token;
        if (step.ContentType is { } contentType)
            proto.ContentType = contentType;
        if (step.ExpiresAt is { } expiresAt)
            proto.ExpiresAtMillis = expiresAt.ToUnixTimeMilliseconds();
        if (step.Owner is { } owner)
            proto.Owner = owner;
        return proto;
    }

    private static StrongStep FromProto(V1.Step proto) => new((StepKind)proto.Kind, proto.Key.Memory)
    {
        IfVersion = proto.HasIfVersion ? proto.IfVersion : null,
        FencingToken = proto.HasFencingToken ? proto.FencingToken : null,
        Value = proto.Value.Memory,
        ContentType = proto.HasContentType ? proto.ContentType : null,
        ExpiresAt = proto.HasExpiresAtMillis ? Parts.TimeOf(proto.ExpiresAtMillis) : null,
        Owner = proto.HasOwner ? proto.Owner : null,
        Lease = Parts.SpanOf(proto.LeaseMillis),
        Waits = proto.Waits,
        WaitTime = Parts.SpanOf(proto.WaitMillis),
    };

    private static V1.StepResult ToProto(StepResult step)
    {
        var proto = new V1.StepResult { Version = step.Version, Value = Parts.Opaque(step.Value), Waiters = step.Waiters };
        proto.Keys.AddRange(step.Keys.Select(Parts.Opaque));
        if (step.ContentType is { } contentType)
            proto.ContentType = contentType;
        if (step.WrittenAt is { } writtenAt)
            proto.WrittenAtMillis = writtenAt.ToUnixTimeMilliseconds();
        if (step.ExpiresAt is { } expiresAt)
            proto.ExpiresAtMillis = expiresAt.ToUnixTimeMilliseconds();
        if (step.Holder is { } holder)
            proto.Holder = holder;
        return proto;
    }

    private static StepResult FromProto(V1.StepResult proto) => new(proto.Version)
    {
        Value = proto.Value.Memory,
        ContentType = proto.HasContentType ? proto.ContentType : null,
        WrittenAt = proto.HasWrittenAtMillis ? Parts.TimeOf(proto.WrittenAtMillis) : null,
        ExpiresAt = proto.HasExpiresAtMillis ? Parts.TimeOf(proto.ExpiresAtMillis) : null,
        Holder = proto.HasHolder ? proto.Holder : null,
        Waiters = proto.Waiters,
        Keys = [.. proto.Keys.Select(static key => key.Memory)],
    };
}
