using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using Google.Protobuf.Collections;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The reaper's messages, between the protocol's records and the wire's.</summary>
internal static class ReapMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<DeadKeysRequest>
        {
            Case = BodyCase.DeadKeysRequest,
            Version = WireCodec.VersionOfPromptReaping,
            TakenBy = [ActorRole.Reaper],
            Class = ClassRules.Data,
            Response = new(typeof(ReapCheckResponse), request => request.ReplyTo),
            PartitionKey = null,
            ToProto = (envelope, request, sender) => envelope.DeadKeysRequest = ToProto(request, sender),
            FromProto = (envelope, sender) => FromProto(envelope.DeadKeysRequest, sender),
        },
        new MessageRegistration<DeadKeysAgreed>
        {
            Case = BodyCase.DeadKeysAgreed,
            Version = WireCodec.VersionOfPromptReaping,
            TakenBy = [ActorRole.Reaper],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, agreed, _) => envelope.DeadKeysAgreed = new() { Keys = { agreed.Keys.Select(ToProto) } },
            FromProto = (envelope, _) => new DeadKeysAgreed(FromProto(envelope.DeadKeysAgreed.Keys)),
        },
        new MessageRegistration<ReapCheckRequest>
        {
            Case = BodyCase.ReapCheckRequest,
            Version = 1,
            TakenBy = [ActorRole.Reaper],
            Class = ClassRules.Data,
            Response = new(typeof(ReapCheckResponse), check => check.ReplyTo),
            PartitionKey = null,
            ToProto = (envelope, check, sender) => envelope.ReapCheckRequest = ToProto(check, sender),
            FromProto = (envelope, sender) => FromProto(envelope.ReapCheckRequest, sender),
        },
        new MessageRegistration<ReapCheckResponse>
        {
            Case = BodyCase.ReapCheckResponse,
            Version = 1,
            TakenBy = [ActorRole.Reaper, ActorRole.Reaping],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, check, _) => envelope.ReapCheckResponse = ToProto(check),
            FromProto = (envelope, sender) => FromProto(envelope.ReapCheckResponse, sender),
        },
        new MessageRegistration<ReapForget>
        {
            Case = BodyCase.ReapForget,
            Version = 1,
            TakenBy = [ActorRole.Reaper],
            Class = ClassRules.Data,
            Response = null,
            PartitionKey = forget => forget.Key.Key,
            ToProto = (envelope, forget, _) => envelope.ReapForget = ToProto(forget),
            FromProto = (envelope, _) => FromProto(envelope.ReapForget),
        },
    ];

    public static V1.ReapCheckRequest ToProto(ReapCheckRequest check, NodeId sender)
    {
        var proto = new V1.ReapCheckRequest { Round = check.Round, ReplyTo = Fields.ToProto(check.ReplyTo, sender) };
        foreach (DeadKey key in check.Keys)
            proto.Keys.Add(ToProto(key));
        return proto;
    }

    public static ReapCheckRequest FromProto(V1.ReapCheckRequest check, NodeId sender) =>
        new(check.Round, FromProto(check.Keys), Fields.FromProto(check.ReplyTo, sender));

    public static V1.ReapCheckResponse ToProto(ReapCheckResponse done)
    {
        var proto = new V1.ReapCheckResponse { Round = done.Round, View = done.View };
        foreach (ReapVerdict verdict in done.Verdicts)
            proto.Verdicts.Add((uint)verdict);
        return proto;
    }

    /// <summary>The member that answers is the one at the other end of the connection, whatever it may say of itself.</summary>
    public static ReapCheckResponse FromProto(V1.ReapCheckResponse done, NodeId sender)
    {
        Fields.Require(done.Verdicts.Count <= ReapCheckRequest.KeysMax, "a check has at most 1024 answers", done.Verdicts.Count);
        return new ReapCheckResponse(done.Round, sender, done.View, [.. done.Verdicts.Select(VerdictOf)]);
    }

    public static V1.ReapForget ToProto(ReapForget forget) => new() { Key = ToProto(forget.Key) };

    public static ReapForget FromProto(V1.ReapForget forget)
    {
        Fields.Require(forget.Key is not null, "what is to be forgotten has a key", "none");
        return new ReapForget(FromProto(forget.Key));
    }

    private static V1.DeadKeysRequest ToProto(DeadKeysRequest request, NodeId sender) => new()
    {
        Round = request.Round,
        Keys = { request.Keys.Select(ToProto) },
        ReplyTo = Fields.ToProto(request.ReplyTo, sender),
        GraceTicks = request.Grace.Ticks,
        Floor = request.Floor,
        Epoch = request.Epoch,
    };

    private static DeadKeysRequest FromProto(V1.DeadKeysRequest request, NodeId sender)
    {
        Fields.Require(request.GraceTicks >= 0, "a grace is not negative", request.GraceTicks);
        Fields.Require(request.Floor <= RegisterState.RoundMax, "a floor is a round", request.Floor);
        Address replyTo = Fields.FromProto(request.ReplyTo, sender);
        return new(request.Round, FromProto(request.Keys), new TimeSpan(request.GraceTicks), request.Floor, request.Epoch, replyTo);
    }

    private static DeadKey[] FromProto(RepeatedField<V1.DeadKey> keys)
    {
        Fields.Require(keys.Count <= ReapCheckRequest.KeysMax, "a check asks about at most 1024 keys", keys.Count);
        return [.. keys.Select(FromProto)];
    }

    private static V1.DeadKey ToProto(DeadKey key) => new() { Key = Fields.Opaque(key.Key.Bytes), Version = key.Version };

    private static DeadKey FromProto(V1.DeadKey key) => new(Fields.KeyOf(key.Key), key.Version);

    // A verdict of a newer release is not an agreement.
    private static ReapVerdict VerdictOf(uint verdict) =>
        verdict <= (uint)ReapVerdict.Unsure ? (ReapVerdict)verdict : ReapVerdict.Unsure;
}
