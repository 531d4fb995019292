using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The replica's messages, between the protocol's records and the wire's.</summary>
internal static class ReplicaMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<ReplicaReadRequest>
        {
            Case = BodyCase.ReplicaReadRequest,
            Version = 1,
            TakenBy = [ActorRole.Replica],
            Class = ClassRules.Data,
            Response = new(typeof(ReplicaReadResponse), read => read.ReplyTo),
            PartitionKey = read => read.Key,
            ToProto = (envelope, read, sender) => envelope.ReplicaReadRequest = ToProto(read, sender),
            FromProto = (envelope, sender) => FromProto(envelope.ReplicaReadRequest, sender),
            Packer = PackedReplicaMessages.Pack,
            Unpacker = PackedReplicaMessages.ReadRequest,
        },
        new MessageRegistration<ReplicaReadResponse>
        {
            Case = BodyCase.ReplicaReadResponse,
            Version = 1,
            TakenBy = [ActorRole.Request, ActorRole.AntiEntropy],
            Class = read => ClassRules.BySize(read.Object.Length),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, read, _) => envelope.ReplicaReadResponse = ToProto(read),
            FromProto = (envelope, _) => FromProto(envelope.ReplicaReadResponse),
            Packer = PackedReplicaMessages.Pack,
            Unpacker = PackedReplicaMessages.ReadResponse,
        },
        new MessageRegistration<ReplicaMergeRequest>
        {
            Case = BodyCase.ReplicaMergeRequest,
            Version = 1,
            TakenBy = [ActorRole.Replica],
            Class = merge => ClassRules.BySize(merge.Object.Length),
            Response = new(typeof(ReplicaMergeResponse), merge => merge.ReplyTo),
            PartitionKey = merge => merge.Key,
            ToProto = (envelope, merge, sender) => envelope.ReplicaMergeRequest = ToProto(merge, sender),
            FromProto = (envelope, sender) => FromProto(envelope.ReplicaMergeRequest, sender),
            Packer = PackedReplicaMessages.Pack,
            Unpacker = PackedReplicaMessages.MergeRequest,
        },
        new MessageRegistration<ReplicaMergeResponse>
        {
            Case = BodyCase.ReplicaMergeResponse,
            Version = 1,
            TakenBy = [ActorRole.Request, ActorRole.Hints, ActorRole.AntiEntropy],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, merge, _) => envelope.ReplicaMergeResponse = ToProto(merge),
            FromProto = (envelope, _) => FromProto(envelope.ReplicaMergeResponse),
            Packer = PackedReplicaMessages.Pack,
            Unpacker = PackedReplicaMessages.MergeResponse,
        },
    ];

    private const ReplicaOutcome OutcomeMax = ReplicaOutcome.PagesMissing;

    public static V1.ReplicaReadRequest ToProto(ReplicaReadRequest read, NodeId sender) => new()
    {
        Key = Fields.Opaque(read.Key.Bytes),
        Ticket = read.Ticket,
        ReplyTo = Fields.ToProto(read.ReplyTo, sender),
        Epoch = read.Epoch,
        ObjectBytesMax = read.ObjectBytesMax,
        WithoutValues = read.WithoutValues,
        DigestAboveBytes = (uint)read.DigestAboveBytes,
        TakesVersion = read.TakesVersion,
    };

    public static ReplicaReadRequest FromProto(V1.ReplicaReadRequest read, NodeId sender) =>
        new(Fields.KeyOf(read.Key), read.Ticket, Fields.FromProto(read.ReplyTo, sender), Fields.EpochOf(read.Epoch))
        {
            ObjectBytesMax = Fields.BytesOf(read.ObjectBytesMax),
            WithoutValues = read.WithoutValues,
            DigestAboveBytes = int.CreateSaturating(read.DigestAboveBytes),
            TakesVersion = read.TakesVersion,
        };

    public static V1.ReplicaReadResponse ToProto(ReplicaReadResponse done)
    {
        var response = new V1.ReplicaReadResponse
        {
            Ticket = done.Ticket,
            Outcome = (uint)done.Outcome,
            Object = Fields.Opaque(done.Object),
            ObjectBytes = done.ObjectBytes,
            Completeness = (uint)done.Completeness,
            IsFromIndex = done.IsFromIndex,
        };
        if (done.Digest is { } digest)
            response.Digest = digest;
        return response;
    }

    public static ReplicaReadResponse FromProto(V1.ReplicaReadResponse done) =>
        new(done.Ticket, OutcomeOf(done.Outcome), done.Object.Memory)
        {
            ObjectBytes = Fields.BytesOf(done.ObjectBytes),
            Digest = done.HasDigest ? done.Digest : null,
            Completeness = CompletenessOf(done.Completeness),
            IsFromIndex = done.IsFromIndex,
        };

    public static Completeness CompletenessOf(uint number) =>
        (Completeness)Fields.IntOf(number, 0, (int)Completeness.Refilling, "a replica's completeness is 0 to 2");

    public static V1.ReplicaMergeRequest ToProto(ReplicaMergeRequest merge, NodeId sender) => new()
    {
        Key = Fields.Opaque(merge.Key.Bytes),
        Object = Fields.Opaque(merge.Object),
        Ticket = merge.Ticket,
        ReplyTo = Fields.ToProto(merge.ReplyTo, sender),
        Epoch = merge.Epoch,
        IfHeld = merge.IfHeld,
        Includes = merge.Includes,
        Source = merge.Source?.Name ?? "",
    };

    public static ReplicaMergeRequest FromProto(V1.ReplicaMergeRequest merge, NodeId sender) =>
        new(
            Fields.KeyOf(merge.Key),
            merge.Object.Memory,
            merge.Ticket,
            Fields.FromProto(merge.ReplyTo, sender),
            Fields.EpochOf(merge.Epoch))
        {
            IfHeld = merge.IfHeld,
            Includes = merge.Includes,
            Source = merge.Source.Length == 0 ? null : new NodeId(Fields.NodeNameOf(merge.Source)),
        };

    public static V1.ReplicaMergeResponse ToProto(ReplicaMergeResponse done) => new()
    {
        Ticket = done.Ticket,
        Outcome = (uint)done.Outcome,
        HeldNothingElse = done.HeldNothingElse,
        KeepsRenewal = done.KeepsRenewal,
    };

    public static ReplicaMergeResponse FromProto(V1.ReplicaMergeResponse done) =>
        new(done.Ticket, OutcomeOf(done.Outcome)) { HeldNothingElse = done.HeldNothingElse, KeepsRenewal = done.KeepsRenewal };

    // One of a newer release must not cost the connection: whatever it says, it is not done, and may be there.
    public static ReplicaOutcome OutcomeOf(uint outcome) =>
        outcome <= (uint)OutcomeMax ? (ReplicaOutcome)outcome : ReplicaOutcome.StoreFailed;
}
