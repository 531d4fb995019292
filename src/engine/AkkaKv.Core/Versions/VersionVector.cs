using System.Text;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>
/// The newest counter seen of each writer of one key. It covers every dot of that writer up to it.
/// </summary>
/// <remarks>
/// Invariants: dots are in strictly increasing order of writer, one for each; counters are positive. One counter per writer is
/// enough because a writer creates the dots of a key one after the other, each on top of the values that it holds: a replica
/// that has seen counter c of a writer has also seen the effects of all its earlier writes.
/// </remarks>
public sealed class VersionVector : IEquatable<VersionVector>
{
    /// <summary>
    /// Maximum number of writers of a vector. Decoding refuses more, so larger vectors are refused before they are written:
    /// otherwise the key could not be read again.
    /// </summary>
    public const int WritersMax = 1024;

    /// <summary>
    /// A write may not add a writer to a vector with this many. The remaining entries are reserved for merges, which can't be
    /// redirected: more than the nodes that may write to a key before they receive each other's writes.
    /// </summary>
    public const int WritersOfWritesMax = WritersMax - 64;

    /// <summary>As <see cref="WritersOfWritesMax"/>, for deletes, after which the key and its vector can be removed.</summary>
    public const int WritersOfDeletesMax = WritersMax - 32;

    private readonly Dot[] _newest;

    private VersionVector(Dot[] newest) => _newest = newest;

    /// <summary>The vector that covers no write.</summary>
    public static VersionVector Empty { get; } = new([]);

    public bool IsEmpty => _newest.Length == 0;

    /// <summary>The newest dot of each writer, ordered by writer id.</summary>
    public ReadOnlySpan<Dot> Newest => _newest;

    /// <summary>Builds a vector from dots in strictly increasing order of writer id.</summary>
    public static VersionVector Of(params ReadOnlySpan<Dot> newest)
    {
        for (int i = 0; i < newest.Length; i++)
        {
            Invariant.Require(newest[i].Counter > 0, "a counter starts at 1", newest[i]);
            Invariant.Require(i == 0 || newest[i - 1].Writer < newest[i].Writer, "the writers of a vector strictly increase", newest[i]);
        }

        return newest.IsEmpty ? Empty : new VersionVector(newest.ToArray());
    }

    /// <summary>False when the vector is too large to be decoded, so that it must be refused.</summary>
    public bool IsReadable => _newest.Length <= WritersMax;

    /// <summary>True when a new dot of the writer may be added without exceeding the maximum number of writers.</summary>
    public bool HasRoomFor(ulong writer, int writersMax) => CounterOf(writer) > 0 ? IsReadable : _newest.Length < writersMax;

    /// <summary>The newest counter seen of a writer; 0 for none.</summary>
    public ulong CounterOf(ulong writer)
    {
        foreach (Dot dot in _newest)
        {
            if (dot.Writer == writer)
                return dot.Counter;
        }

        return 0;
    }

    /// <summary>True when the vector covers the write.</summary>
    public bool Covers(Dot dot) => CounterOf(dot.Writer) >= dot.Counter;

    /// <summary>True when the vector covers every write that the other covers.</summary>
    public bool Covers(VersionVector other)
    {
        foreach (Dot dot in other._newest)
        {
            if (!Covers(dot))
                return false;
        }

        return true;
    }

    /// <summary>The vector that covers both: the larger counter of each writer.</summary>
    public VersionVector Join(VersionVector other)
    {
        if (Covers(other))
            return this;
        if (other.Covers(this))
            return other;
        var joined = new List<Dot>(_newest.Length + other._newest.Length);
        int left = 0, right = 0;
        while (left < _newest.Length || right < other._newest.Length)
        {
            if (right == other._newest.Length || (left < _newest.Length && _newest[left].Writer < other._newest[right].Writer))
                joined.Add(_newest[left++]);
            else if (left == _newest.Length || other._newest[right].Writer < _newest[left].Writer)
                joined.Add(other._newest[right++]);
            else
                joined.Add(TakeLarger(_newest, ref left, other._newest, ref right));
        }

        return new VersionVector(joined.ToArray());
    }

    /// <summary>This vector, extended to cover the write.</summary>
    public VersionVector With(Dot dot)
    {
        if (Covers(dot))
            return this;
        int at = 0;
        while (at < _newest.Length && _newest[at].Writer < dot.Writer)
            at++;
        int after = at < _newest.Length && _newest[at].Writer == dot.Writer ? at + 1 : at;
        return new([.. Newest[..at], dot, .. Newest[after..]]);
    }

    /// <summary>This vector without the counter of a writer.</summary>
    public VersionVector Without(ulong writer) => new(Array.FindAll(_newest, dot => dot.Writer != writer));

    public bool Equals(VersionVector? other) => other is not null && _newest.AsSpan().SequenceEqual(other._newest);

    public override bool Equals(object? obj) => Equals(obj as VersionVector);

    public override int GetHashCode()
    {
        ulong hash = 17;
        foreach (Dot dot in _newest)
            hash = (((hash * 31) + dot.Writer) * 31) + dot.Counter;
        return (int)(hash ^ (hash >> 32));
    }

    public override string ToString()
    {
        var text = new StringBuilder("{");
        foreach (Dot dot in _newest)
            text.Append(text.Length > 1 ? ", " : "").Append(dot);
        return text.Append('}').ToString();
    }

    // Takes the larger of two counters of the same writer, and advances past the smaller one.
    private static Dot TakeLarger(Dot[] ours, ref int left, Dot[] theirs, ref int right)
    {
        Dot one = ours[left++];
        Dot other = theirs[right++];
        return one.Counter >= other.Counter ? one : other;
    }
}
