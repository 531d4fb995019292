using System.Runtime.InteropServices;

namespace AkkaKv.Core.Versions;

/// <summary>Adjacent entries of a tree, without the one at <paramref name="End"/>. The ranges of a list ascend and do not touch.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RankRange(int Start, int End)
{
    public int Count => End - Start;

    /// <summary>Sorts and joins any ranges.</summary>
    public static List<RankRange> Union(IEnumerable<RankRange> ranges)
    {
        List<RankRange> union = [];
        foreach (RankRange range in ranges.OrderBy(static one => one.Start))
            range.AppendTo(union);
        return union;
    }

    public static List<RankRange> Except(List<RankRange> ranges, List<RankRange> holes)
    {
        (List<RankRange> rest, int hole) = ([], 0);
        foreach (RankRange range in ranges)
        {
            int start = range.Start;
            for (; hole < holes.Count && holes[hole].Start < range.End; hole++)
            {
                new RankRange(start, holes[hole].Start).AppendTo(rest);
                start = Math.Max(start, holes[hole].End);
                if (start > range.End)
                    break;
            }

            new RankRange(start, range.End).AppendTo(rest);
        }

        return rest;
    }

    /// <param name="ranges">None of them starts later.</param>
    public void AppendTo(List<RankRange> ranges)
    {
        if (Count > 0 && ranges is [.., var last] && last.End >= Start)
            ranges[^1] = last with { End = Math.Max(last.End, End) };
        else if (Count > 0)
            ranges.Add(this);
    }
}
