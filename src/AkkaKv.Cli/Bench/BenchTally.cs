using AkkaKv.Cli.Bench.Targets;
using HdrHistogram;

namespace AkkaKv.Cli.Bench;

/// <summary>The measurements of one worker. Not safe for concurrent use; added up when the workers have ended.</summary>
internal sealed class BenchTally
{
    private const long NanosMax = 24 * 3600 * 1_000_000_000L;

    /// <summary>Two digits make 128 buckets for each power of two, so a percentile is at most 0.8 % too high.</summary>
    private const int Digits = 2;

    public LongHistogram Reads { get; } = new(NanosMax, Digits);

    public LongHistogram Writes { get; } = new(NanosMax, Digits);

    /// <summary>Reads that found no value.</summary>
    public long Misses { get; set; }

    /// <summary>Reads that found several concurrent values.</summary>
    public long Siblings { get; set; }

    public SortedDictionary<string, long> Errors { get; } = new(StringComparer.Ordinal);

    public long Succeeded => Reads.TotalCount + Writes.TotalCount;

    public void Record(OperationKind kind, long nanoseconds) =>
        (kind == OperationKind.Read ? Reads : Writes).RecordValue(Math.Clamp(nanoseconds, 0, NanosMax));

    public void CountError(string kind) => Errors[kind] = Errors.GetValueOrDefault(kind) + 1;

    public void Add(BenchTally other)
    {
        Reads.Add(other.Reads);
        Writes.Add(other.Writes);
        Misses += other.Misses;
        Siblings += other.Siblings;
        foreach (var (kind, count) in other.Errors)
            Errors[kind] = Errors.GetValueOrDefault(kind) + count;
    }
}
