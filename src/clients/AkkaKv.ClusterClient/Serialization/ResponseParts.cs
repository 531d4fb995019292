using System.Runtime.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>The responses about keys and ids, and the failure.</summary>
internal static class ResponseParts
{
    public static void Write(KvGetResponse response, V1.Envelope envelope)
    {
        var proto = new V1.GetResponse { Quorum = Parts.ToProto(response.Quorum), Error = Parts.ToProto(response.Error) };
        proto.Siblings.AddRange(response.Siblings.Select(ToProto));
        if (response.Context is { } context)
            proto.Context = Parts.Opaque(context.Token);
        proto.Key = Parts.RepeatedKey(response.Key);
        if (response.Part is { } part)
            proto.Part = Parts.Opaque(PartCodec.Encode(part));
        envelope.GetResponse = proto;
    }

    public static KvGetResponse ReadGet(V1.Envelope envelope)
    {
        V1.GetResponse response = envelope.GetResponse;
        return new KvGetResponse(
            [.. response.Siblings.Select(FromProto)],
            Parts.ContextOf(response.HasContext, response.Context),
            Parts.FromProto(response.Quorum),
            Parts.FromProto(response.Error))
        {
            Key = Parts.OptionalKey(response.Key),
            Part = response.HasPart ? PartCodec.DecodePart(response.Part.ToByteArray()) ?? throw Parts.MalformedPart() : null,
        };
    }

    public static void Write(KvWriteResponse response, V1.Envelope envelope)
    {
        var proto = new V1.WriteResponse
        {
            Key = Parts.RepeatedKey(response.Key),
            Siblings = response.Siblings,
            Results = Parts.Opaque(response.Results),
            Quorum = Parts.ToProto(response.Quorum),
            Error = Parts.ToProto(response.Error),
        };
        if (response.Tag is { } tag)
            proto.Tag = tag;
        if (response.Context is { } context)
            proto.Context = Parts.Opaque(context.Token);
        envelope.WriteResponse = proto;
    }

    public static KvWriteResponse ReadWrite(V1.Envelope envelope)
    {
        V1.WriteResponse response = envelope.WriteResponse;
        return new KvWriteResponse(
            response.HasTag ? response.Tag : null,
            Parts.ContextOf(response.HasContext, response.Context),
            response.Siblings,
            Parts.FromProto(response.Quorum),
            Parts.FromProto(response.Error))
        {
            Key = Parts.OptionalKey(response.Key),
            Results = response.Results.IsEmpty ? default : response.Results.Memory,
        };
    }

    public static void Write(KvIdsResponse response, V1.Envelope envelope)
    {
        var proto = new V1.IdsResponse { Error = Parts.ToProto(response.Error) };
        proto.Ids.AddRange(response.Ids);
        if (response.Warning is { } warning)
            proto.Warning = warning;
        envelope.IdsResponse = proto;
    }

    public static KvIdsResponse ReadIds(V1.Envelope envelope)
    {
        V1.IdsResponse response = envelope.IdsResponse;
        return new KvIdsResponse(
            [.. response.Ids], response.HasWarning ? response.Warning : null, Parts.FromProto(response.Error));
    }

    public static void Write(KvFailure failure, V1.Envelope envelope) => envelope.Failure = new V1.Failure
    {
        Error = Parts.ToProto(failure.Error),
        Manifest = failure.Manifest,
        Version = (uint)failure.Version,
    };

    public static KvFailure ReadFailure(V1.Envelope envelope)
    {
        V1.Failure failure = envelope.Failure;
        KvError error = Parts.FromProto(failure.Error) ?? throw new SerializationException("A failure must contain an error; found none.");
        return new KvFailure(error, failure.Manifest, (int)Math.Min(failure.Version, int.MaxValue));
    }

    private static V1.Sibling ToProto(Sibling sibling)
    {
        var proto = new V1.Sibling { Tag = sibling.Tag, Value = Parts.Opaque(sibling.Value), OmittedBytes = sibling.OmittedBytes };
        if (sibling.ContentType is { } contentType)
            proto.ContentType = contentType;
        if (sibling.WrittenAt is { } writtenAt)
            proto.WrittenAtMillis = writtenAt.ToUnixTimeMilliseconds();
        if (sibling.ExpiresAt is { } expiresAt)
            proto.ExpiresAtMillis = expiresAt.ToUnixTimeMilliseconds();
        return proto;
    }

    private static Sibling FromProto(V1.Sibling sibling) => new(
        sibling.Tag,
        sibling.Value.Memory,
        sibling.HasContentType ? sibling.ContentType : null,
        sibling.HasWrittenAtMillis ? Parts.TimeOf(sibling.WrittenAtMillis) : null,
        sibling.HasExpiresAtMillis ? Parts.TimeOf(sibling.ExpiresAtMillis) : null)
    {
        OmittedBytes = sibling.OmittedBytes,
    };
}
