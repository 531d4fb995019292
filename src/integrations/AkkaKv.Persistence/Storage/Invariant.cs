using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Persistence.Storage;

/// <summary>Conditions that are always checked. A broken one is a fault in the program, and fails its call before that writes.</summary>
internal static class Invariant
{
    public static void Require<TFact>([DoesNotReturnIf(false)] bool condition, string rule, TFact found)
    {
        if (!condition)
            throw new UnreachableException($"Invariant broken: {rule}; found {found}");
    }
}
