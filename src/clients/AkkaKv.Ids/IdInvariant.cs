using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Ids;

/// <summary>Conditions that are always checked: a broken one is a fault in the program, and could make an id twice.</summary>
internal static class IdInvariant
{
    public static void Require<TFact>([DoesNotReturnIf(false)] bool condition, string rule, TFact found)
    {
        if (!condition)
            throw new InvalidOperationException($"Invariant broken: {rule}; found {found}");
    }
}
