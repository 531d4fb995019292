using System.Collections.Immutable;
using System.Numerics;
using AkkaKv.Api.Overview;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Serving.Metrics;

/// <summary>Counts requests by operation and duration, without a lock. The operations come from a closed list.</summary>
internal sealed class RequestTally
{
    // Each doubling of the duration has eight buckets, so the middle of a bucket is off by at most 1/16.
    private const int StepBits = 3;
    private const int Steps = 1 << StepBits;

    // Few operations are in use at a time, so a search is faster than hashing two names.
    private Counts[] _operations = [];

    public void Add(string protocol, string operation, TimeSpan duration, bool hasFailed)
    {
        Counts counts = Find(_operations, protocol, operation) ?? AddOperation(protocol, operation);
        uint ticks = (uint)Math.Clamp(duration.Ticks, Steps, uint.MaxValue);
        int shift = BitOperations.Log2(ticks) - StepBits;
        Interlocked.Increment(ref counts.Buckets[(shift * Steps) + (int)(ticks >> shift) - Steps]);
        if (hasFailed)
            Interlocked.Increment(ref counts.Errors);
    }

    /// <summary>The rates, if the counting has taken this long.</summary>
    public OperationSample[] RatesIn(TimeSpan time) => Array.ConvertAll(_operations, counts => new OperationSample(
        counts.Protocol,
        counts.Operation,
        counts.Errors / time.TotalSeconds,
        Enumerable.Range(0, counts.Buckets.Length).Where(bucket => counts.Buckets[bucket] > 0)
            .ToDictionary(MiddleOf, bucket => counts.Buckets[bucket] / time.TotalSeconds)));

    /// <summary>Adds up the samples of several members or operations.</summary>
    public static OperationLoad Sum(string protocol, string operation, IReadOnlyCollection<OperationSample> samples)
    {
        var rates = samples.SelectMany(static sample => sample.PerSecondByTicks).OrderBy(static rate => rate.Key).ToList();
        (double total, double errors) = (rates.Sum(static rate => rate.Value), samples.Sum(static sample => sample.ErrorsPerSecond));
        return new(protocol, operation, Math.Round(total, 1), Math.Round(errors, 1), MillisAt(0.5), MillisAt(0.95), MillisAt(0.99));

        double MillisAt(double share)
        {
            double below = 0;
            return TimeSpan.FromTicks(rates.Find(rate => (below += rate.Value) >= share * total).Key).TotalMilliseconds;
        }
    }

    private static long MiddleOf(int bucket) => (((2L * (Steps + (bucket % Steps))) + 1) << (bucket / Steps)) / 2;

    private static Counts? Find(Counts[] operations, string protocol, string operation)
    {
        foreach (Counts counts in operations)
        {
            if (counts.Operation == operation && counts.Protocol == protocol)
                return counts;
        }

        return null;
    }

    private Counts AddOperation(string protocol, string operation)
    {
        ImmutableInterlocked.Update(
            ref _operations, known => Find(known, protocol, operation) is null ? [.. known, new Counts(protocol, operation)] : known);
        return Find(_operations, protocol, operation)!;
    }

    private sealed class Counts(string protocol, string operation)
    {
        public int Errors;

        public string Protocol => protocol;

        public string Operation => operation;

        public int[] Buckets { get; } = new int[(32 - StepBits) * Steps];
    }
}
