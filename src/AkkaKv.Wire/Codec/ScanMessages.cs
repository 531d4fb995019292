using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages of a scan, between the protocol's records and the wire's.</summary>
internal static class ScanMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<ReplicaScanRequest>
        {
            Case = BodyCase.ReplicaScanRequest,
            Version = 3,
            TakenBy = [ActorRole.Replica],
            Class = ClassRules.Bulk,
            Response = new(typeof(ReplicaScanResponse), scan => scan.ReplyTo),
            PartitionKey = null,
            ToProto = (envelope, scan, sender) => envelope.ReplicaScanRequest = ToProto(scan, sender),
            FromProto = (envelope, sender) => FromProto(envelope.ReplicaScanRequest, sender),
        },
        new MessageRegistration<ReplicaScanResponse>
        {
            Case = BodyCase.ReplicaScanResponse,
            Version = 3,
            TakenBy = [ActorRole.Request],
            Class = ClassRules.Bulk,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, done, _) => envelope.ReplicaScanResponse = ToProto(done),
            FromProto = (envelope, _) => FromProto(envelope.ReplicaScanResponse),
        },
    ];

    private static V1.ReplicaScanRequest ToProto(ReplicaScanRequest scan, NodeId sender) => new()
    {
        Bucket = scan.Bucket,
        FirstHash = scan.FirstHash,
        Ticket = scan.Ticket,
        ReplyTo = Fields.ToProto(scan.ReplyTo, sender),
        Epoch = scan.Epoch,
        Query = scan.Query is { } query ? IndexFields.ToProto(query) : null,
    };

    private static ReplicaScanRequest FromProto(V1.ReplicaScanRequest scan, NodeId sender) => new(
        Fields.TextOf(scan.Bucket, StoreKey.BytesMax - 1 - EntryKey.StoredNameBytesMax, "a bucket and its generation fit a key"),
        scan.FirstHash,
        scan.Ticket,
        Fields.FromProto(scan.ReplyTo, sender),
        Fields.EpochOf(scan.Epoch))
    {
        Query = scan.Query is { } query ? IndexFields.FromProto(query) : null,
    };

    private static V1.ReplicaScanResponse ToProto(ReplicaScanResponse done) => new()
    {
        Ticket = done.Ticket,
        Outcome = (uint)done.Outcome,
        Keys = { done.Keys.Select(static key => Fields.Opaque(key.Bytes)) },
        LastHash = done.LastHash,
        Completeness = (uint)done.Completeness,
        Part = done.Part is { } part ? IndexFields.ToProto(part) : null,
    };

    private static ReplicaScanResponse FromProto(V1.ReplicaScanResponse done) =>
        new(done.Ticket, ReplicaMessages.OutcomeOf(done.Outcome), [.. done.Keys.Select(Fields.KeyOf)], done.LastHash)
        {
            Completeness = ReplicaMessages.CompletenessOf(done.Completeness),
            Part = done.Part is { } part ? IndexFields.FromProto(part) : null,
        };
}
