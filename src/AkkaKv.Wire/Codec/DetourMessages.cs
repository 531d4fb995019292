using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>A message between owners that a third node passes on. The carried message keeps its own rules.</summary>
internal static class DetourMessages
{
    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<Detour>
        {
            Case = BodyCase.Detour,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.Order],
            Class = detour => KindOf(detour).ClassOf(detour.Carried),
            Response = null,
            PartitionKey = detour => KindOf(detour).PartitionKeyOf(detour.Carried),
            ToProto = (envelope, message, sender) => envelope.Detour = ToProto(message, sender),
            FromProto = (envelope, sender) => FromProto(envelope.Detour, sender),
        },
    ];

    private static readonly MessageRegistration[] Carried = [.. OrderMessages.All.Concat(ElectionMessages.All).Where(kind => kind.Case
        is BodyCase.OrderVoteRequest or BodyCase.OrderVoteResponse or BodyCase.PreVoteRequest or BodyCase.PreVoteResponse
        or BodyCase.TermEnded)];

    private static MessageRegistration KindOf(Detour detour) => Carried.Single(kind => kind.Type == detour.Carried.GetType());

    private static V1.Detour ToProto(Detour detour, NodeId sender)
    {
        var proto = new V1.Detour { Via = detour.Via.Name, To = detour.To.Name, Carried = new V1.Envelope() };
        KindOf(detour).Write(proto.Carried, detour.Carried, sender);
        return proto;
    }

    private static Detour FromProto(V1.Detour detour, NodeId sender)
    {
        MessageRegistration? kind = Array.Find(Carried, known => known.Case == detour.Carried?.BodyCase);
        Fields.Require(kind is not null, "a detour carries a message between owners", detour.Carried?.BodyCase);
        return new(new NodeId(Fields.NodeNameOf(detour.Via)), new NodeId(Fields.NodeNameOf(detour.To)), kind.Read(detour.Carried!, sender));
    }
}
