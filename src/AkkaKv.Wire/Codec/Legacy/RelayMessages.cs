using AkkaKv.Core.Kernel;
using AkkaKv.Core.Legacy;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec.Legacy;

/// <summary>Calls of bytes, with which peer protocol 6 carries all calls between facades.</summary>
internal static class RelayMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<RelayRequest>
        {
            Case = BodyCase.RelayRequest,
            Version = 4,
            TakenBy = [ActorRole.Relay],
            Class = call => ClassRules.BySize(call.Payload.Length),
            Response = new(typeof(RelayResponse), call => call.ReplyTo),
            PartitionKey = null,
            ToProto = (envelope, call, sender) => envelope.RelayRequest = ToProto(call, sender),
            FromProto = (envelope, sender) => FromProto(envelope.RelayRequest, sender),
        },
        new MessageRegistration<RelayResponse>
        {
            Case = BodyCase.RelayResponse,
            Version = 4,
            TakenBy = [ActorRole.Relay],
            Class = done => ClassRules.BySize(done.Payload.Length),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, done, _) => envelope.RelayResponse = ToProto(done),
            FromProto = (envelope, _) => FromProto(envelope.RelayResponse),
        },
    ];

    private static V1.RelayRequest ToProto(RelayRequest call, NodeId sender) => new()
    {
        Payload = Fields.Opaque(call.Payload),
        StartByTicks = call.StartByTicks,
        Ticket = call.Ticket,
        ReplyTo = Fields.ToProto(call.ReplyTo, sender),
    };

    private static RelayRequest FromProto(V1.RelayRequest call, NodeId sender) =>
        new(call.Payload.Memory, call.StartByTicks, call.Ticket, Fields.FromProto(call.ReplyTo, sender));

    private static V1.RelayResponse ToProto(RelayResponse done) =>
        new() { Ticket = done.Ticket, Payload = Fields.Opaque(done.Payload), NowTicks = done.NowTicks, WasLate = done.WasLate };

    private static RelayResponse FromProto(V1.RelayResponse done) => new(done.Ticket, done.Payload.Memory, done.NowTicks, done.WasLate);
}
