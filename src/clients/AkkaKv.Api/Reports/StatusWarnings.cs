using System.Globalization;

namespace AkkaKv.Api.Reports;

/// <summary>Warnings for the operator: each describes a problem and what to do.</summary>
internal static class StatusWarnings
{
    /// <summary>A shorter absence is probably a restart.</summary>
    private static readonly TimeSpan AbsenceMax = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan HintAgeMax = TimeSpan.FromHours(1);

    private static readonly TimeSpan SkewMax = TimeSpan.FromSeconds(1);

    /// <summary>With the default interval of ten minutes, all partitions have been compared by then.</summary>
    private static readonly TimeSpan FirstComparisonMax = TimeSpan.FromMinutes(30);

    /// <summary>A comparison of one partition usually takes less than a second.</summary>
    private static readonly TimeSpan ExchangeMax = TimeSpan.FromMinutes(10);

    private static readonly TimeSpan ForecastMax = TimeSpan.FromDays(365);

    /// <summary>The warnings about one member.</summary>
    /// <param name="answer">The member's report about itself, and its health as another node sees it.</param>
    /// <param name="answerer">That other node.</param>
    /// <param name="now">The time by this machine's clock.</param>
    /// <param name="showsRestarts">Also warns of a short absence.</param>
    public static IReadOnlyList<string> Of(NodeAnswer answer, string answerer, DateTimeOffset now, bool showsRestarts = false)
    {
        var warnings = new List<string>(answer.Health?.Warnings ?? []);
        if (answer.Member.Health is { } health)
        {
            AddAbsence(warnings, health, answerer, now, showsRestarts);
            AddSkew(warnings, health, answerer);
            AddComparison(warnings, health, answerer, now);
        }

        if (answer.Health?.Store.GetValueOrDefault(NodeHealth.InsufficientStorage) is { } shortage)
            warnings.Add(shortage);
        if (answer.Health?.Store.GetValueOrDefault(NodeHealth.DamagedLog) is { } folder)
            warnings.Add($"it has set a damaged log aside. Run 'akkakv repair --node {answer.Health.Node}', then delete {folder}.");
        if (answer.Health?.Store.GetValueOrDefault("damagedFiles") is not (null or "0"))
            warnings.Add("files of its log are damaged. It replaces them by itself; do not restart it before.");
        if (answer.Health?.Store.GetValueOrDefault("compactionFault") is { } fault)
            warnings.Add($"its last compaction failed: {fault}. The log grows meanwhile: check the disk and its free space.");
        if (answer.Health?.Store.GetValueOrDefault("encryptionFault") is { } keyFault)
            warnings.Add(keyFault);
        if (answer.Report is { } report)
        {
            // It must not block a restart, by which a node gets more memory.
            if (answer.Health?.Store.GetValueOrDefault("memoryWarning") is { } memory)
                warnings.Add(memory);
            AddReport(warnings, report);
            AddSiblings(warnings, answer.Health);
        }

        return warnings;
    }

    /// <summary>The warnings about a member's backlog. A healthy cluster has one too, but that levels off.</summary>
    public static IEnumerable<string> OfBacklog(NodeAnswer answer, IEnumerable<NodeAnswer> all, DateTimeOffset now)
    {
        if (answer.Health?.Store is not { } store)
            yield break;
        if (store.GetValueOrDefault("backlogFault") is { } fault)
            yield return $"it cannot write its backlog: {fault.TrimEnd('.')}. Dead keys and hints stay in memory: check the disk.";
        if (NumberOf("backlogKeys") is not (> 0 and var keys)
            || all.All(other => other.Member.Reachable || now - other.Member.Health?.Since < AbsenceMax))
            yield break;
        string forecast = NumberOf("backlogSecondsLeft") is { } seconds && seconds < ForecastMax.TotalSeconds
            ? $"the disk is full in {Shown.Age(TimeSpan.FromSeconds(seconds))}"
            : "the disk lasts for more than a year";
        yield return $"its backlog has {Shown.Count(keys)} dead keys and hints in {Shown.Count(NumberOf("backlogBytes") ?? 0)} bytes. "
            + $"At its present growth {forecast}. Bring back the members that are away, or remove them.";

        long? NumberOf(string fact) =>
            long.TryParse(store.GetValueOrDefault(fact), NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
    }

    private static void AddAbsence(List<string> warnings, MemberHealth health, string answerer, DateTimeOffset now, bool showsRestarts)
    {
        TimeSpan? age = now - health.Since;
        if (health.State == MemberState.Reachable || (age < AbsenceMax && !showsRestarts))
            return;
        string since = age is null ? "an unknown time" : $"{Shown.Age(age)} (since {Shown.Moment(health.Since)})";
        warnings.Add(health.State switch
        {
            MemberState.Suspected =>
                $"{answerer} has suspected it for {since}: it is connected but silent. Check whether its process hangs or its machine "
                + "stalls. Its writes wait as hints.",
            MemberState.Unknown =>
                $"{answerer} has never reached it, for {since}. Check that it runs and that its Endpoint in Cluster:Members is correct.",
            _ =>
                $"{answerer} has had no connection to it for {since}. Check that its process runs and that the network lets peers through. "
                + "Its writes wait as hints. It catches up when it returns.",
        });
    }

    private static void AddSkew(List<string> warnings, MemberHealth health, string answerer)
    {
        if (health.ClockSkew is { } skew && skew.Duration() > SkewMax)
        {
            warnings.Add(
                $"its clock is {Shown.Age(skew.Duration())} {(skew > TimeSpan.Zero ? "ahead of" : "behind")} {answerer}'s. These clocks "
                + "decide when values expire, and which write wins with lww=true. Run a time service on both machines.");
        }
    }

    private static void AddComparison(List<string> warnings, MemberHealth health, string answerer, DateTimeOffset now)
    {
        if (health.PartitionsNeverCompared > 0 && health.State == MemberState.Reachable && now - health.Since > FirstComparisonMax)
        {
            warnings.Add(
                $"{Shown.Count(health.PartitionsNeverCompared)} partitions that it shares with {answerer} have not been compared since "
                + $"{answerer} started. Check AntiEntropy:Window, or run 'akkakv repair'.");
        }
    }

    private static void AddSiblings(List<string> warnings, NodeHealth? health)
    {
        if (health?.Store.GetValueOrDefault("keysWithTooManySiblings") is { } keys)
        {
            warnings.Add(
                $"it has recently refused writes of {keys} {(keys == "1" ? "key" : "keys")} with too many siblings. Event 1201 in the logs "
                + "names such keys. Resolve each with 'akkakv put --replace', and make clients send the context of their reads.");
        }
    }

    private static void AddReport(List<string> warnings, NodeReport report)
    {
        foreach (HintsInfo hints in report.Hints.Where(hints => hints.OldestAge > HintAgeMax))
        {
            warnings.Add(
                $"it keeps {Shown.Count(hints.Keys)} keys for {hints.Target}, the oldest for {Shown.Age(hints.OldestAge)}. When they reach "
                + $"Hints:BytesMax, it refuses further ones. Bring {hints.Target} back, or replace it.");
        }

        warnings.AddRange(report.AntiEntropy.Exchanges.Where(exchange => exchange.Age > ExchangeMax).Select(exchange =>
            $"its comparison of {ExchangeText.Of(exchange)} has taken {Shown.Age(exchange.Age)}. It continues."));
        long damaged = report.Counters.GetValueOrDefault("damaged_records_found")
            - report.Counters.GetValueOrDefault("damaged_records_healed");
        if (damaged > 0)
        {
            warnings.Add(
                $"{Shown.Count(damaged)} records on its disk are damaged. Other owners serve these keys. The node replaces the records "
                + "once all other owners respond: bring back the members that are away. Event 1008 in its log names the files.");
        }

        if (!report.IsComplete)
        {
            warnings.Add(
                "it did not report everything in time, so some figures are missing. Run the command again. If this repeats, the node is "
                + "overloaded.");
        }
    }
}
