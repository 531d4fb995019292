using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;
using Google.Protobuf;
using Google.Protobuf.Collections;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages about paged values, between the protocol's records and the wire's.</summary>
internal static class PageMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<PageFetchRequest>
        {
            Case = BodyCase.PageFetchRequest,
            Version = 7,
            TakenBy = [ActorRole.Replica],
            Class = ClassRules.Data,
            Response = new(typeof(PageFetchResponse), fetch => fetch.ReplyTo),
            PartitionKey = fetch => fetch.Key,
            ToProto = (envelope, fetch, sender) => envelope.PageFetchRequest = ToProto(fetch, sender),
            FromProto = (envelope, sender) => FromProto(envelope.PageFetchRequest, sender),
        },
        new MessageRegistration<PageFetchResponse>
        {
            Case = BodyCase.PageFetchResponse,
            Version = 7,
            TakenBy = [ActorRole.Request],
            Class = fetch => ClassRules.BySize(fetch.Content.Length),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, fetch, _) => envelope.PageFetchResponse = ToProto(fetch),
            FromProto = (envelope, _) => FromProto(envelope.PageFetchResponse),
        },
        new MessageRegistration<DraftCopyRequest>
        {
            Case = BodyCase.DraftCopyRequest,
            Version = 8,
            TakenBy = [ActorRole.Replica],
            Class = ClassRules.Data,
            Response = new(typeof(ReplicaMergeResponse), copy => copy.ReplyTo),
            PartitionKey = copy => copy.Key,
            ToProto = (envelope, copy, sender) => envelope.DraftCopyRequest = ToProto(copy, sender),
            FromProto = (envelope, sender) => FromProto(envelope.DraftCopyRequest, sender),
        },
        new MessageRegistration<ReplicaViewRequest>
        {
            Case = BodyCase.ReplicaViewRequest,
            Version = 7,
            TakenBy = [ActorRole.Replica],
            Class = ClassRules.Data,
            Response = new(typeof(ReplicaViewResponse), view => view.ReplyTo),
            PartitionKey = view => view.Key,
            ToProto = (envelope, view, sender) => envelope.ReplicaViewRequest = ToProto(view, sender),
            FromProto = (envelope, sender) => FromProto(envelope.ReplicaViewRequest, sender),
        },
        new MessageRegistration<ReplicaViewResponse>
        {
            Case = BodyCase.ReplicaViewResponse,
            Version = 7,
            TakenBy = [ActorRole.Request],
            Class = view => ClassRules.BySize(view.Object.Length + view.Siblings.Sum(static one => one.Value.Length)),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, view, _) => envelope.ReplicaViewResponse = ToProto(view),
            FromProto = (envelope, _) => FromProto(envelope.ReplicaViewResponse),
        },
    ];

    private const int NodesMax = 64;

    private static V1.PageFetchRequest ToProto(PageFetchRequest fetch, NodeId sender) => new()
    {
        Key = Fields.Opaque(fetch.Key.Bytes),
        Snapshot = fetch.Snapshot,
        Ticket = fetch.Ticket,
        ReplyTo = Fields.ToProto(fetch.ReplyTo, sender),
        OfIndex = fetch.OfIndex,
        Draft = fetch.Draft,
        Start = (uint)fetch.Start,
        Count = (uint)fetch.Count,
        BytesMax = (uint)fetch.BytesMax,
        Source = fetch.Source?.Name ?? "",
    };

    private static PageFetchRequest FromProto(V1.PageFetchRequest fetch, NodeId sender) =>
        new(Fields.KeyOf(fetch.Key), fetch.Snapshot, fetch.Ticket, Fields.FromProto(fetch.ReplyTo, sender))
        {
            OfIndex = fetch.OfIndex,
            Draft = fetch.Draft,
            Start = int.CreateSaturating(fetch.Start),
            Count = int.CreateSaturating(fetch.Count),
            BytesMax = int.CreateSaturating(fetch.BytesMax),
            Source = fetch.Source.Length == 0 ? null : new NodeId(Fields.NodeNameOf(fetch.Source)),
        };

    private static V1.PageFetchResponse ToProto(PageFetchResponse fetch) => new()
    {
        Ticket = fetch.Ticket,
        IsDone = fetch.IsDone,
        Snapshot = fetch.Snapshot,
        Content = Fields.Opaque(fetch.Content),
        Digests = Fields.Opaque(fetch.Digests),
    };

    private static PageFetchResponse FromProto(V1.PageFetchResponse fetch) =>
        new(fetch.Ticket, fetch.IsDone) { Snapshot = fetch.Snapshot, Content = fetch.Content.Memory, Digests = fetch.Digests.Memory };

    private static V1.DraftCopyRequest ToProto(DraftCopyRequest copy, NodeId sender) => new()
    {
        Key = Fields.Opaque(copy.Key.Bytes),
        Digest = copy.Digest,
        UsesReserve = copy.UsesReserve,
        Ticket = copy.Ticket,
        ReplyTo = Fields.ToProto(copy.ReplyTo, sender),
    };

    private static DraftCopyRequest FromProto(V1.DraftCopyRequest copy, NodeId sender)
    {
        Fields.Require(copy.Digest != 0, "a draft has a digest", copy.Digest);
        return new(Fields.KeyOf(copy.Key), copy.Digest, copy.UsesReserve, copy.Ticket, Fields.FromProto(copy.ReplyTo, sender));
    }

    private static V1.ReplicaViewRequest ToProto(ReplicaViewRequest view, NodeId sender) => new()
    {
        Key = Fields.Opaque(view.Key.Bytes),
        Owners = { view.Owners.Select(static node => node.Name) },
        Fallbacks = { view.Fallbacks.Select(static node => node.Name) },
        Ticket = view.Ticket,
        ReplyTo = Fields.ToProto(view.ReplyTo, sender),
        Epoch = view.Epoch,
        ObjectBytesMax = view.Query.ObjectBytesMax,
        WithoutValues = view.Query.WithoutValues,
        ForCommands = view.Query.ForCommands,
        Part = view.Query.Part is { } part ? Fields.Opaque(PartCodec.Encode(part)) : ByteString.Empty,
    };

    private static ReplicaViewRequest FromProto(V1.ReplicaViewRequest view, NodeId sender)
    {
        PartQuery? part = view.Part.IsEmpty ? null : PartCodec.DecodeQuery(view.Part.ToByteArray());
        Fields.Require(view.Part.IsEmpty || (part is not null && PartErrors.RefusalOf(part) is null), "a query is valid", view.Part.Length);
        return new ReplicaViewRequest(
            Fields.KeyOf(view.Key),
            new ValueQuery(Fields.BytesOf(view.ObjectBytesMax), view.WithoutValues, view.ForCommands, part),
            NodesOf(view.Owners),
            NodesOf(view.Fallbacks),
            view.Ticket,
            Fields.FromProto(view.ReplyTo, sender),
            Fields.EpochOf(view.Epoch));
    }

    private static NodeId[] NodesOf(RepeatedField<string> names)
    {
        Fields.Require(names.Count <= NodesMax, "a read has at most 64 nodes", names.Count);
        return [.. names.Select(static name => new NodeId(Fields.NodeNameOf(name)))];
    }

    private static V1.ReplicaViewResponse ToProto(ReplicaViewResponse view) => new()
    {
        Ticket = view.Ticket,
        Outcome = (uint)view.Outcome,
        Object = Fields.Opaque(view.Object),
        Siblings = { view.Siblings.Select(ToProto) },
        Part = view.Part is { } part ? Fields.Opaque(PartCodec.Encode(part)) : ByteString.Empty,
        Error = view.Error is { } error ? GatewayMessages.ToProto(error) : null,
        ObjectBytes = view.Error?.ObjectBytes ?? 0,
    };

    private static ReplicaViewResponse FromProto(V1.ReplicaViewResponse view)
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
