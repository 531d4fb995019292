using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>Calls between the facades of nodes. A caller waits for the response where the order matters.</summary>
internal static class PeerCallMessages
{
    private const int HostCharsMax = 255;

    public static readonly MessageRegistration[] All =
    [
        Of<PeerPublishRequest>(
            BodyCase.PeerPublishRequest,
            (envelope, call, sender) => envelope.PeerPublishRequest = ToProto(call, sender),
            (envelope, sender) => FromProto(envelope.PeerPublishRequest, sender),
            typeof(PeerPublishResponse)),
        Of<PeerPublishResponse>(
            BodyCase.PeerPublishResponse,
            (envelope, done, _) => envelope.PeerPublishResponse = new() { Ticket = done.Ticket, Receivers = (uint)done.Receivers },
            (envelope, _) => FromProto(envelope.PeerPublishResponse)),
        Of<PeerEndpointRequest>(
            BodyCase.PeerEndpointRequest,
            (envelope, call, sender) =>
                envelope.PeerEndpointRequest = new() { Ticket = call.Ticket, ReplyTo = Fields.ToProto(call.ReplyTo, sender) },
            (envelope, sender) => new(envelope.PeerEndpointRequest.Ticket, Fields.FromProto(envelope.PeerEndpointRequest.ReplyTo, sender)),
            typeof(PeerEndpointResponse)),
        Of<PeerEndpointResponse>(
            BodyCase.PeerEndpointResponse,
            (envelope, done, _) => envelope.PeerEndpointResponse = new() { Ticket = done.Ticket, Host = done.Host, Port = (uint)done.Port },
            (envelope, _) => FromProto(envelope.PeerEndpointResponse)),
        Of<PeerAvoidRequest>(
            BodyCase.PeerAvoidRequest,
            (envelope, call, sender) =>
                envelope.PeerAvoidRequest = new() { Ticket = call.Ticket, ReplyTo = Fields.ToProto(call.ReplyTo, sender) },
            (envelope, sender) => new(envelope.PeerAvoidRequest.Ticket, Fields.FromProto(envelope.PeerAvoidRequest.ReplyTo, sender)),
            typeof(PeerAvoidResponse)),
        Of<PeerAvoidResponse>(
            BodyCase.PeerAvoidResponse,
            (envelope, done, _) => envelope.PeerAvoidResponse = new() { Ticket = done.Ticket },
            (envelope, _) => new(envelope.PeerAvoidResponse.Ticket)),
        Of<PeerOverviewRequest>(
            BodyCase.PeerOverviewRequest,
            (envelope, call, sender) => envelope.PeerOverviewRequest =
                new() { Json = Fields.Opaque(call.Json), Ticket = call.Ticket, ReplyTo = Fields.ToProto(call.ReplyTo, sender) },
            (envelope, sender) => FromProto(envelope.PeerOverviewRequest, sender),
            typeof(PeerOverviewResponse)),
        Of<PeerOverviewResponse>(
            BodyCase.PeerOverviewResponse,
            (envelope, done, _) => envelope.PeerOverviewResponse = new() { Ticket = done.Ticket, Json = Fields.Opaque(done.Json) },
            (envelope, _) => new(envelope.PeerOverviewResponse.Ticket, envelope.PeerOverviewResponse.Json.Memory)),
        Of<PeerCommandRequest>(
            BodyCase.PeerCommandRequest,
            (envelope, call, sender) => envelope.PeerCommandRequest =
                new() { Command = Fields.Opaque(call.Command), Ticket = call.Ticket, ReplyTo = Fields.ToProto(call.ReplyTo, sender) },
            (envelope, sender) => FromProto(envelope.PeerCommandRequest, sender),
            typeof(PeerCommandResponse)),
        Of<PeerCommandResponse>(
            BodyCase.PeerCommandResponse,
            (envelope, done, _) => envelope.PeerCommandResponse = new() { Ticket = done.Ticket, Reply = Fields.Opaque(done.Reply) },
            (envelope, _) => new(envelope.PeerCommandResponse.Ticket, envelope.PeerCommandResponse.Reply.Memory)),
    ];

    private static MessageRegistration<TMessage> Of<TMessage>(
        BodyCase bodyCase, Action<V1.Envelope, TMessage, NodeId> write, Func<V1.Envelope, NodeId, TMessage> read, Type? response = null)
        where TMessage : Message => new()
        {
            Case = bodyCase,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.PeerCalls],
            Class = ClassOf,
            Response = response is null ? null : new(response, static call => ((IPeerRequest)call).ReplyTo),
            PartitionKey = null,
            ToProto = write,
            FromProto = read,
        };

    private static MessageClass ClassOf(Message message) => message switch
    {
        PeerPublishRequest call => ClassRules.BySize(call.Body.Length),
        PeerOverviewResponse done => ClassRules.BySize(done.Json.Length),
        PeerCommandRequest call => ClassRules.BySize(call.Command.Length),
        PeerCommandResponse done => ClassRules.BySize(done.Reply.Length),
        _ => MessageClass.Data,
    };

    private static V1.PeerPublishRequest ToProto(PeerPublishRequest call, NodeId sender) => new()
    {
        Channel = Fields.Opaque(call.Channel),
        Body = Fields.Opaque(call.Body),
        Ticket = call.Ticket,
        ReplyTo = Fields.ToProto(call.ReplyTo, sender),
    };

    private static PeerPublishRequest FromProto(V1.PeerPublishRequest call, NodeId sender) =>
        new(call.Channel.Memory, call.Body.Memory, call.Ticket, Fields.FromProto(call.ReplyTo, sender));

    private static PeerPublishResponse FromProto(V1.PeerPublishResponse done) =>
        new(done.Ticket, Fields.IntOf(done.Receivers, 0, int.MaxValue, "receivers are counted in 31 bits"));

    private static PeerEndpointResponse FromProto(V1.PeerEndpointResponse done) => new(
        done.Ticket,
        Fields.TextOf(done.Host, HostCharsMax, "a host has at most 255 characters"),
        Fields.IntOf(done.Port, 0, ushort.MaxValue, "a port is 0 to 65535"));

    private static PeerOverviewRequest FromProto(V1.PeerOverviewRequest call, NodeId sender) =>
        new(call.Json.Memory, call.Ticket, Fields.FromProto(call.ReplyTo, sender));

    private static PeerCommandRequest FromProto(V1.PeerCommandRequest call, NodeId sender) =>
        new(call.Command.Memory, call.Ticket, Fields.FromProto(call.ReplyTo, sender));
}
