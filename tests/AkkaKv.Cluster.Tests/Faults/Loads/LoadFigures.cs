using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Faults.Loads;

/// <summary>The time of a fault, relative to the start of the load.</summary>
/// <param name="From">Just before the fault was caused.</param>
/// <param name="To">When the fault was certainly in effect.</param>
internal sealed record FaultInstant(TimeSpan From, TimeSpan To);

/// <summary>Prints counts and percentiles of a load's requests, and checks them.</summary>
internal static class LoadFigures
{
    /// <summary>Prints the figures and checks that only requests pending at the time of the fault failed.</summary>
    /// <remarks>The nodes must have <see cref="ClusterShape.HasLongTimeout"/>, and the fault must last longer than that timeout.</remarks>
    public static void OnlyPendingMayFail(ITestOutputHelper output, SteadyLoad load, FaultInstant fault, TimeSpan until, string during)
    {
        var requests = load.Done.Where(request => request.StartedAt < until).ToList();
        var before = requests.Where(request => request.EndedAt < fault.From).ToList();
        var underWay = requests.Where(request => request.StartedAt < fault.To && request.EndedAt >= fault.From).ToList();
        var after = requests.Where(request => request.StartedAt >= fault.To).ToList();
        output.WriteLine($"{during}:");
        Print(output, "  before", [.. before.TakeLast(1000)]);
        Print(output, "  pending at the fault", underWay);
        Print(output, "  in the second after", [.. InTheSecondAfter(after, fault)]);
        Print(output, "  all after", after);
        output.WriteLine($"  reads without the newest acknowledged value: {load.StaleReads}");
        output.WriteLine($"  not sent, because too many were pending: {load.Omitted}");
        foreach (var failed in underWay.Where(request => request.Failed))
            output.WriteLine($"  pending, failed: {failed}");

        string wrong = string.Join('\n', before.Concat(after).Where(request => request.Failed).Take(20));
        before.Concat(after).Count(request => request.Failed)
            .ShouldBe(0, $"{during}: requests that were not pending at the fault failed:\n{wrong}");
        load.Errors.ShouldBeEmpty(during);

        // An outage of all keys would fill the load with pending requests, and no later one could show it.
        underWay.Count(request => request.Failed).ShouldBeLessThan(SteadyLoad.PendingMax / 2, $"{during}: pending requests that failed");

        // A read that waits for a silent node can also succeed at its deadline.
        InTheSecondAfter(after, fault).Where(request => request.Took >= ClusterShape.LongTimeout)
            .ShouldBeEmpty($"{during}: requests of the second after that waited until their deadline");
    }

    public static TimeSpan Percentile(IEnumerable<LoadRequest> requests, int percent)
    {
        TimeSpan[] sorted = [.. requests.Select(request => request.Took).Order()];
        return sorted.Length == 0 ? TimeSpan.Zero : sorted[Math.Min(sorted.Length - 1, sorted.Length * percent / 100)];
    }

    private static IEnumerable<LoadRequest> InTheSecondAfter(IEnumerable<LoadRequest> after, FaultInstant fault) =>
        after.Where(request => request.StartedAt < fault.To + TimeSpan.FromSeconds(1));

    public static void Print(ITestOutputHelper output, string what, IReadOnlyCollection<LoadRequest> requests) => output.WriteLine(
        $"{what}: {requests.Count} requests ({requests.Count(request => request.IsWrite)} writes), " +
            $"{requests.Count(request => request.Failed)} failed; "
        + $"p50 {Millis(requests, 50)}, p99 {Millis(requests, 99)}, longest {Millis(requests, 100)} ms");

    private static string Millis(IEnumerable<LoadRequest> requests, int percent) =>
        $"{Percentile(requests, percent).TotalMilliseconds:0.0}";
}
