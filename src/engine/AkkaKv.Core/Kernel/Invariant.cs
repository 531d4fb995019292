using System.Diagnostics.CodeAnalysis;

namespace AkkaKv.Core.Kernel;

/// <summary>
/// Conditions that are always checked, also in production: a node with a broken invariant stops rather than spreads its
/// fault.
/// </summary>
public static class Invariant
{
    /// <summary>Throws when the condition does not hold.</summary>
    /// <param name="condition">The condition that must hold.</param>
    /// <param name="facts">The rule and the value found.</param>
    /// <exception cref="InvariantException">When the condition is false.</exception>
    public static void Require([DoesNotReturnIf(false)] bool condition, string facts)
    {
        if (!condition)
            throw new InvariantException(facts);
    }

    /// <summary>As above, but formats the message only on failure.</summary>
    public static void Require<TFact>([DoesNotReturnIf(false)] bool condition, string rule, TFact found)
    {
        if (!condition)
            throw Broken(rule, found);
    }

    // Apart, so that the check is inlined without the locals of the formatting.
    private static InvariantException Broken<TFact>(string rule, TFact found) => new($"{rule}; found {found}");
}

/// <summary>Thrown when an invariant does not hold: a fault in this program, not in its input.</summary>
public sealed class InvariantException(string facts) : Exception("Invariant broken: " + facts);
