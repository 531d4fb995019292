using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>A command of a pipeline: it appends its number to a key, or reads the key's numbers.</summary>
/// <param name="Number">The numbers of a pipeline rise.</param>
/// <param name="Pipeline">The number of the pipeline's first command.</param>
internal sealed record PipelineStep(int Number, int Pipeline, int Key, bool Writes, long Invoked)
{
    public long Returned { get; set; } = long.MaxValue;

    public bool IsAcknowledged { get; set; }

    /// <summary>It certainly had no effect.</summary>
    public bool IsRefused { get; set; }

    public int[] Found { get; set; } = [];

    public bool Follows(PipelineStep other) => other.Returned < Invoked || (Pipeline == other.Pipeline && Number > other.Number);
}

/// <summary>Checks each read of the pipelines against their writes.</summary>
internal static class PipelineChecker
{
    public const string Whole = "each acknowledged command of a pipeline counts once, and a refused one never";
    public const string InOrder = "the writes of a pipeline become visible in their order";

    public static void Check(SimWorld world, List<PipelineStep> history)
    {
        List<PipelineStep> reads = history.FindAll(static one => one is { Writes: false, IsAcknowledged: true });
        foreach (PipelineStep read in reads)
        {
            // The writes that the reader knows of, from this read or from earlier ones.
            PipelineStep[] seen = [.. reads.Where(read.Follows).Append(read).SelectMany(static one => one.Found).Distinct()
                .Select(number => history[number]).Where(static write => write.IsAcknowledged)];
            foreach (PipelineStep write in history.Where(one => one.Writes && one.Key == read.Key))
            {
                int times = read.Found.AsSpan().Count(write.Number);
                bool isMissing = times == 0 && write.IsAcknowledged;
                if (times > (write.IsRefused ? 0 : 1) || (isMissing && read.Follows(write)))
                    world.Fail(Whole, $"{read} has {times} times {write}");
                else if (isMissing && Array.Find(seen, later => later.Pipeline == write.Pipeline && later.Follows(write)) is { } later)
                    world.Fail(InOrder, $"{read} lacks {write} after a read of {later}");
            }

            if (read.Found.GroupBy(number => history[number].Pipeline).Any(static own => !own.SequenceEqual(own.Order())))
                world.Fail(InOrder, $"{read} has {string.Join(',', read.Found)}");
        }
    }
}
