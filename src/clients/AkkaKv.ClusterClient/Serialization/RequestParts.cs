using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>The requests about keys and ids.</summary>
internal static class RequestParts
{
    public static void Write(KvGet get, V1.Envelope envelope)
    {
        envelope.GetRequest = new V1.GetRequest { Key = Parts.ToProto(get.Key), Options = Parts.ToProto(get.Options) };
        if (get.ValueBytesMax is { } bytes)
            envelope.GetRequest.ValueBytesMax = bytes;
    }

    public static KvGet ReadGet(V1.Envelope envelope)
    {
        V1.GetRequest get = envelope.GetRequest;
        return new KvGet(Parts.FromProto(get.Key))
        {
            Options = Parts.FromProto(get.Options),
            ValueBytesMax = get.HasValueBytesMax ? get.ValueBytesMax : null,
        };
    }

    public static void Write(KvPut put, V1.Envelope envelope)
    {
        var proto = new V1.PutRequest
        {
            Key = Parts.ToProto(put.Key),
            Options = Parts.ToProto(put.Options),
            Value = Parts.Opaque(put.Put.Value),
        };
        if (put.Put.LastWriteWins is { } lastWriteWins)
            proto.LastWriteWins = lastWriteWins;
        if (put.Put.ContentType is { } contentType)
            proto.ContentType = contentType;
        if (put.Put.Context is { } context)
            proto.Context = Parts.Opaque(context.Token);
        if (put.Put.ExpiresAt is { } expiresAt)
            proto.ExpiresAtMillis = expiresAt.ToUnixTimeMilliseconds();
        if (put.TimeToLive is { } timeToLive)
            proto.TimeToLiveMillis = Parts.MillisOf(timeToLive);
        envelope.PutRequest = proto;
    }

    public static KvPut ReadPut(V1.Envelope envelope)
    {
        V1.PutRequest put = envelope.PutRequest;
        var request = new PutRequest(
            put.Value.Memory,
            put.HasContentType ? put.ContentType : null,
            Parts.ContextOf(put.HasContext, put.Context),
            put.HasExpiresAtMillis ? Parts.TimeOf(put.ExpiresAtMillis) : null,
            put.HasLastWriteWins ? put.LastWriteWins : null);
        return new KvPut(Parts.FromProto(put.Key), request)
        {
            Options = Parts.FromProto(put.Options),
            TimeToLive = put.HasTimeToLiveMillis ? Parts.SpanOf(put.TimeToLiveMillis) : null,
        };
    }

    public static void Write(KvDelete delete, V1.Envelope envelope)
    {
        envelope.DeleteRequest = new V1.DeleteRequest { Key = Parts.ToProto(delete.Key), Options = Parts.ToProto(delete.Options) };
        if (delete.Context is { } context)
            envelope.DeleteRequest.Context = Parts.Opaque(context.Token);
    }

    public static KvDelete ReadDelete(V1.Envelope envelope)
    {
        V1.DeleteRequest delete = envelope.DeleteRequest;

        // The client of the last release sends an empty context in the place of none.
        bool expectsNoValue = delete is { Context.IsEmpty: true, Options.Order: (int)WriteOrder.IfUnchanged };
        return new KvDelete(Parts.FromProto(delete.Key), Parts.ContextOf(delete.HasContext && !expectsNoValue, delete.Context))
        {
            Options = Parts.FromProto(delete.Options),
        };
    }

    public static void Write(KvNextIds ids, V1.Envelope envelope) =>
        envelope.IdsRequest = new V1.IdsRequest { Scheme = (V1.IdScheme)ids.Scheme, Count = ids.Count };

    // Null for a scheme of a newer release.
    public static KvNextIds? ReadIds(V1.Envelope envelope)
    {
        var scheme = (IdScheme)envelope.IdsRequest.Scheme;
        return Enum.IsDefined(scheme) ? new KvNextIds(scheme, envelope.IdsRequest.Count) : null;
    }
}
