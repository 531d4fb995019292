using System.Collections.Frozen;
using AkkaKv.Core.Kernel;
using AkkaKv.Wire.Codec.Legacy;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// The registrations of all messages between nodes: one per type and one per case of the envelope. Each is in the file
/// that also converts the message; tests compare the registry with the protocol's records and with the envelope.
/// </summary>
internal static class MessageRegistry
{
    private static readonly FrozenDictionary<nint, MessageRegistration> ByType;
    private static readonly MessageRegistration?[] ByCase;

    // In the constructor, because fields of the other classes must be set first.
    static MessageRegistry()
    {
        All =
        [
            .. ReplicaMessages.All,
            .. PageMessages.All,
            .. GatewayMessages.All,
            .. HintMessages.All,
            .. ReapMessages.All,
            .. TreeMessages.All,
            .. TransferMessages.All,
            .. MembershipMessages.All,
            .. AgreementMessages.All,
            .. TopologyMessages.All,
            .. IdMessages.All,
            .. ScanMessages.All,
            .. RelayMessages.All,
            .. WatchMessages.All,
            .. PeerCallMessages.All,
            .. RegisterMessages.All,
            .. OrderMessages.All,
            .. BatchMessages.All,
            .. AcceptMessages.All,
            .. TransactionMessages.All,
            .. ProgramMessages.All,
            .. TurnMessages.All,
            .. StepMessages.All,
            .. ElectionMessages.All,
            .. DetourMessages.All,
            .. DirectoryMessages.All,
        ];
        ByType = All.ToDictionary(registration => registration.Type.TypeHandle.Value).ToFrozenDictionary();
        ByCase = new MessageRegistration?[1 + All.Max(registration => (int)registration.Case)];
        foreach (MessageRegistration registration in All)
        {
            ref MessageRegistration? place = ref ByCase[(int)registration.Case];
            Invariant.Require(place is null, "each case of the envelope has one registration", registration.Case);
            place = registration;
        }
    }

    public static IReadOnlyList<MessageRegistration> All { get; }

    /// <summary>The registration of a message that this node sends.</summary>
    /// <exception cref="InvariantException">The message has none, so it must not leave its node.</exception>
    public static MessageRegistration Of(Message message) => Find(message.GetType())
        ?? throw new InvariantException($"A message to another node must have a registration; {message.GetType().Name} has none: add one.");

    /// <summary>Null for a type that never leaves its node.</summary>
    public static MessageRegistration? Find(Type type) =>
        ByType.TryGetValue(type.TypeHandle.Value, out MessageRegistration? found) ? found : null;

    /// <summary>Null for an empty envelope: a newer release sent a message that this one does not know.</summary>
    public static MessageRegistration? Find(V1.Envelope.BodyOneofCase bodyCase) =>
        (uint)bodyCase < (uint)ByCase.Length ? ByCase[(uint)bodyCase] : null;
}
