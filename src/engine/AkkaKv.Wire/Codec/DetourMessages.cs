using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Wire.Codec;

/// <summary>A message between owners that a third node passes on. The carried message keeps its own rules.</summary>
internal static class DetourMessages
{
    private static readonly Type[] Carried =
        [typeof(OrderVoteRequest), typeof(OrderVoteResponse), typeof(PreVoteRequest), typeof(PreVoteResponse), typeof(TermEnded)];

    public static MessageClass ClassOf(Detour detour) => KindOf(detour).ClassOf(detour.Carried);

    public static StoreKey? PartitionKeyOf(Detour detour) => KindOf(detour).PartitionKeyOf(detour.Carried);

    [Converts]
    public static V1.Detour ToProto(Detour detour, NodeId sender)
    {
        var proto = new V1.Detour { Via = detour.Via.Name, To = detour.To.Name, Carried = new V1.Envelope() };
        KindOf(detour).Write(proto.Carried, detour.Carried, sender);
        return proto;
    }

    [Converts]
    public static Detour FromProto(V1.Detour detour, NodeId sender)
    {
        MessageRegistration? kind = MessageRegistry.Find(detour.Carried?.BodyCase ?? V1.Envelope.BodyOneofCase.None);
        Fields.Require(
            kind is not null && Carried.Contains(kind.Type), "a detour carries a message between owners", detour.Carried?.BodyCase);
        return new(Fields.NodeOf(detour.Via), Fields.NodeOf(detour.To), kind.Read(detour.Carried!, sender));
    }

    private static MessageRegistration KindOf(Detour detour)
    {
        MessageRegistration kind = MessageRegistry.Of(detour.Carried);
        Invariant.Require(Carried.Contains(kind.Type), "a detour carries a message between owners", kind.Case);
        return kind;
    }
}
