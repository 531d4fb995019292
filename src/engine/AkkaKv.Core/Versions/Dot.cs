using System.Globalization;

namespace AkkaKv.Core.Versions;

/// <summary>
/// The permanent identity of one write: the writer id and a counter from the writer's increasing sequence, from 1. Ordered by
/// writer, then counter; the order has no meaning but is equal on all nodes.
/// </summary>
/// <remarks>Source: dotted version vectors, Preguiça, Baquero, Almeida, Fonte and Gonçalves 2010.</remarks>
public readonly record struct Dot(ulong Writer, ulong Counter) : IComparable<Dot>
{
    public int CompareTo(Dot other) => Writer != other.Writer ? Writer.CompareTo(other.Writer) : Counter.CompareTo(other.Counter);

    /// <summary>The tag of a sibling in replies to clients: 16 hex digits of the writer id, a dash, the counter.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, stackalloc char[40], $"{Writer:x16}-{Counter}");

    public static bool operator <(Dot left, Dot right) => left.CompareTo(right) < 0;

    public static bool operator >(Dot left, Dot right) => left.CompareTo(right) > 0;

    public static bool operator <=(Dot left, Dot right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Dot left, Dot right) => left.CompareTo(right) >= 0;
}
