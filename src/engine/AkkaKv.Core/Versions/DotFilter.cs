using System.Runtime.InteropServices;

namespace AkkaKv.Core.Versions;

/// <summary>The lowest and the highest counter of one writer among some entries.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct DotBounds(ulong Writer, ulong Min, ulong Max)
{
    public void AddTo(ref DotBounds[] all)
    {
        foreach (ref DotBounds known in all.AsSpan())
        {
            if (known.Writer != Writer)
                continue;
            known = new DotBounds(Writer, Math.Min(Min, known.Min), Math.Max(Max, known.Max));
            return;
        }

        all = [.. all, this];
    }
}

/// <summary>Selects the entries whose dots a vector covers, or those that it does not.</summary>
internal readonly record struct DotFilter(VersionVector Vector, bool IsCovered)
{
    public static DotFilter Ordered { get; } = OrderedUpTo(ulong.MaxValue);

    public static DotFilter Unordered { get; } = Ordered with { IsCovered = false };

    public bool SkipsTombstones { get; init; }

    public static DotFilter OrderedUpTo(ulong ballot) =>
        new(VersionVector.Empty.With(new Dot(OrderBallot.Writer, ballot)), IsCovered: true);

    public bool Takes(VersionedValue value) => Vector.Covers(value.Dot) == IsCovered && !(SkipsTombstones && value.Content.IsTombstone);

    /// <returns>True for all entries of the node, false for none, and null when its page must be read.</returns>
    public bool? Takes(EntryNode node)
    {
        (bool hasCovered, bool hasOthers) = (false, false);
        foreach (DotBounds dots in node.Dots)
        {
            ulong counter = Vector.CounterOf(dots.Writer);
            (hasCovered, hasOthers) = (hasCovered || dots.Min <= counter, hasOthers || dots.Max > counter);
        }

        if (!(IsCovered ? hasCovered : hasOthers) || (SkipsTombstones && node.Summary.Live == 0))
            return false;
        return (hasCovered && hasOthers) || (SkipsTombstones && node.Summary.Live < node.Count) ? null : true;
    }
}
