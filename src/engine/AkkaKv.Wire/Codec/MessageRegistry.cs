using System.Collections.Frozen;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Wire.Codec;

/// <summary>Finds the lines of the <see cref="MessageTable"/> by type and by case of the envelope.</summary>
internal static class MessageRegistry
{
    private static readonly FrozenDictionary<nint, MessageRegistration> ByType =
        All.ToDictionary(registration => registration.Type.TypeHandle.Value).ToFrozenDictionary();

    private static readonly MessageRegistration?[] ByCase = IndexByCase();

    public static IReadOnlyList<MessageRegistration> All => MessageTable.All;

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

    private static MessageRegistration?[] IndexByCase()
    {
        var index = new MessageRegistration?[1 + All.Max(registration => (int)registration.Case)];
        foreach (MessageRegistration registration in All)
            index[(int)registration.Case] = registration;
        return index;
    }
}
