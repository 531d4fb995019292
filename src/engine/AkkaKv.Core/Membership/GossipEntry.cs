using System.Text;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>
/// The newest known heartbeat of a member. Ordered by incarnation, then counter. A digest consists of whole entries, so the
/// receiver can merge it directly.
/// </summary>
/// <remarks>
/// Incarnations are serial numbers, in which 1 follows the largest (RFC 1982). So there is no entry that its member cannot follow
/// with a newer one, whatever a faulty peer has spread.
/// </remarks>
/// <param name="Member">The 32-bit hash of the member's name, see <see cref="HashOf"/>.</param>
/// <param name="Incarnation">The number of the member's process, from 1; 0 when nothing is known.</param>
/// <param name="Counter">The number of heartbeats of that process, from 1.</param>
public readonly record struct GossipEntry(uint Member, ulong Incarnation, ulong Counter)
{
    /// <summary>The largest incarnation. Larger values are ignored.</summary>
    public const ulong IncarnationMax = uint.MaxValue;

    /// <summary>The largest plausible counter: a process needs centuries to reach it. Larger values are ignored.</summary>
    public const ulong CounterMax = 1UL << 48;

    private const uint HalfOfIncarnations = 1U << 31;

    /// <summary>False when nothing is known or the values are implausible.</summary>
    public bool IsBelievable => Incarnation is > 0 and <= IncarnationMax && Counter is > 0 and <= CounterMax;

    /// <summary>Size on the wire in bytes: the hash, then two varints.</summary>
    public int WireBytes => 4 + ByteWriter.SizeOf(Incarnation) + ByteWriter.SizeOf(Counter);

    /// <summary>The incarnation that replaces this one.</summary>
    public ulong NextIncarnation => Incarnation >= IncarnationMax ? 1 : Incarnation + 1;

    public bool IsNewerThan(in GossipEntry other)
    {
        if (Incarnation == other.Incarnation)
            return Counter > other.Counter;
        return Incarnation != 0 && (other.Incarnation == 0 || IsAhead((uint)Incarnation, (uint)other.Incarnation));
    }

    /// <summary>The lower half of XXH64 of the name in UTF-8.</summary>
    public static uint HashOf(NodeId member) => (uint)StableHash.Of(Encoding.UTF8.GetBytes(member.Name));

    // At half of the circle either would be ahead of the other; then the larger one is.
    private static bool IsAhead(uint one, uint other)
    {
        uint distance = unchecked(one - other);
        return distance == HalfOfIncarnations ? one > other : distance < HalfOfIncarnations;
    }
}
