using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages about paged values, between the protocol's records and the wire's.</summary>
internal static class PageMessages
{
    private const int NodesMax = 64;

    [Checks]
    public static void Check(V1.PageFetchRequest fetch)
    {
        fetch.Start = Fields.Saturated(fetch.Start);
        fetch.Count = Fields.Saturated(fetch.Count);
        fetch.BytesMax = Fields.Saturated(fetch.BytesMax);
    }

    [Checks]
    public static void Check(V1.ReplicaViewRequest view)
    {
        Fields.Require(view.Owners.Count <= NodesMax, "a read has at most 64 owners", view.Owners.Count);
        Fields.Require(view.Fallbacks.Count <= NodesMax, "a read has at most 64 fallbacks", view.Fallbacks.Count);
    }

    [Converts]
    public static ByteString ToProto(PartQuery query) => Fields.Opaque(PartCodec.Encode(query));

    [Converts]
    public static PartQuery QueryOf(ByteString bytes)
    {
        PartQuery? query = PartCodec.DecodeQuery(bytes.ToByteArray());
        Fields.Require(query is not null && PartErrors.RefusalOf(query) is null, "a query is valid", bytes.Length);
        return query;
    }

    [Converts]
    public static V1.ReplicaViewResponse ToProto(ReplicaViewResponse view) => new()
    {
        Ticket = view.Ticket,
        Outcome = (uint)view.Outcome,
        Object = Fields.Opaque(view.Object),
        Siblings = { view.Siblings.Select(ToProto) },
        Part = view.Part is { } part ? Fields.Opaque(PartCodec.Encode(part)) : ByteString.Empty,
        Error = view.Error is { } error ? GatewayMessages.ToProto(error) : null,
        ObjectBytes = view.Error?.ObjectBytes ?? 0,
    };

    [Converts]
    public static ReplicaViewResponse FromProto(V1.ReplicaViewResponse view)
    {
        ValuePart? part = view.Part.IsEmpty ? null : PartCodec.DecodePart(view.Part.ToByteArray());
        Fields.Require(view.Part.IsEmpty || part is not null, "a part can be decoded", view.Part.Length);
        return new ReplicaViewResponse(view.Ticket, ReplicaMessages.OutcomeOf(view.Outcome), view.Object.Memory)
        {
            Siblings = view.Siblings.Select(FromProto).ToArray(),
            Part = part,
            Error =
                view.Error is { } error ? GatewayMessages.FromProto(error) with { ObjectBytes = Fields.BytesOf(view.ObjectBytes) } : null,
        };
    }

    private static V1.ViewedValue ToProto(Sibling value) => new()
    {
        Tag = value.Tag,
        OmittedBytes = (uint)value.OmittedBytes,
        Content = GatewayMessages.ToProto(new ValueContent(
            value.Value, value.ContentType,
            value.WrittenAt?.ToUnixTimeMilliseconds() ?? 0, value.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0)),
    };

    private static Sibling FromProto(V1.ViewedValue value)
    {
        ValueContent content = GatewayMessages.FromProto(value.Content ?? new V1.Content());
        var writtenAt = DateTimeOffset.FromUnixTimeMilliseconds(content.WrittenAtMillis);
        return new Sibling(value.Tag, content.Payload, content.ContentType, writtenAt, content.ExpiryTime())
        {
            OmittedBytes = int.CreateSaturating(value.OmittedBytes),
        };
    }
}
