using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>The messages that list keys and decode ids.</summary>
internal static class QueryParts
{
    public static void Write(KvListKeys list, V1.Envelope envelope)
    {
        KeyQuery query = list.Query;
        envelope.ListRequest = new() { Bucket = query.Bucket, Prefix = Parts.Opaque(query.Prefix), Limit = query.Limit };
        (envelope.ListRequest.Cursor, envelope.ListRequest.Sorted) = (query.Cursor, query.Sorted);
        (envelope.ListRequest.From, envelope.ListRequest.Before) = (Parts.Opaque(query.From), Parts.Opaque(query.Before));
        if (list.ResultBytesMax is { } bytes)
            envelope.ListRequest.ResultBytesMax = bytes;
    }

    public static KvListKeys ReadList(V1.Envelope envelope)
    {
        V1.ListRequest proto = envelope.ListRequest;
        var query = new KeyQuery(proto.Bucket) { Prefix = proto.Prefix.Memory, Limit = proto.Limit, Cursor = proto.Cursor };
        query = query with { From = proto.From.Memory, Before = proto.Before.Memory, Sorted = proto.Sorted };
        return new(query) { ResultBytesMax = proto.HasResultBytesMax ? proto.ResultBytesMax : null };
    }

    public static void Write(KvKeysResponse response, V1.Envelope envelope)
    {
        envelope.ListResponse = new() { Error = Parts.ToProto(response.Error) };
        envelope.ListResponse.NextFrom = Parts.Opaque(response.Page?.NextFrom ?? default);
        envelope.ListResponse.Keys.AddRange((response.Page?.Keys ?? []).Select(Parts.ToProto));
        if (response.Page?.NextCursor is { } cursor)
            envelope.ListResponse.NextCursor = cursor;
    }

    public static KvKeysResponse ReadKeys(V1.Envelope envelope) => envelope.ListResponse is { Error: null } page
        ? new(new KeyList([.. page.Keys.Select(Parts.FromProto)], page.HasNextCursor ? page.NextCursor : null)
        {
            NextFrom = page.NextFrom.Memory,
        })
        : new(Page: null, Parts.FromProto(envelope.ListResponse.Error));

    public static void Write(KvDecodeId decode, V1.Envelope envelope) => envelope.DecodeRequest = new() { Id = decode.Id };

    public static KvDecodeId ReadDecode(V1.Envelope envelope) => new(envelope.DecodeRequest.Id);

    public static void Write(KvDecodeResponse response, V1.Envelope envelope) => envelope.DecodeResponse = response.Parts is not { } id
        ? new() { Error = Parts.ToProto(response.Error) }
        : new()
        {
            Id = id.Id,
            TimeMillis = id.Time.ToUnixTimeMilliseconds(),
            Datacenter = id.Datacenter,
            Machine = id.Machine,
            Sequence = id.Sequence,
        };

    public static KvDecodeResponse ReadDecoded(V1.Envelope envelope) => envelope.DecodeResponse is { Error: null } id
        ? new(new SnowflakeInfo(id.Id, Parts.TimeOf(id.TimeMillis), id.Datacenter, id.Machine, id.Sequence))
        : new(null, Parts.FromProto(envelope.DecodeResponse.Error));
}
