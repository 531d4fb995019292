using System.Globalization;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Tests.Mutants;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>
/// Every checker detects the fault that it exists for. Without these tests a passing run would prove nothing.
/// </summary>
public sealed class MutantTests(ITestOutputHelper output)
{
    private static readonly int SeedsMax =
        int.Parse(Environment.GetEnvironmentVariable("AKKAKV_SIMULATION_MUTANT_SEEDS") ?? "600", CultureInfo.InvariantCulture);

    // Seeds that have detected rare faults are tried first, which saves minutes. When the traces change, the search finds others.
    private static readonly Dictionary<string, int> KnownSeeds = new(StringComparer.Ordinal)
    {
        ["never accepts writes again after its disk was full"] = 430,
        ["ages the ids of updates by leaps of the time"] = 220,
        ["takes a full disk for a broken one"] = 174,
        ["acknowledges what its full disk refused"] = 132,
        ["empties a replaced file that a backup still reads"] = 130,
        ["buckets: acknowledges a write of an old generation"] = 128,
        ["reaps too early"] = 123,
        ["watch: keeps its first members"] = 103,
        ["touches the sequence before it looks for a rollback"] = 97,
        ["never scrubs"] = 88,
        ["reaps keys that an absent node still holds"] = 83,
        ["uses a worker number before its lease"] = 77,
        ["reaps tombstones at once"] = 76,
        ["caches: drops its own copy"] = 74,
        ["believes every digest"] = 73,
        ["pipelines: declines a forwarded pipeline that has run"] = 60,
        ["datacenters: reaps a tombstone during a cut"] = 43,
        ["datacenters: reaps without asking the members behind a cut"] = 43,
        ["uses the lease of the process before it"] = 42,
        ["history: delivers a state that a majority lacks"] = 41,
        ["transfers: drops a part of a shared commit"] = 40,
        ["datacenters: counts a far node as local"] = 39,
        ["churn: overlooks a member's old value"] = 36,
        ["forgets facts when it compacts"] = 34,
        ["transfers: reads past a prepare"] = 34,
        ["stays behind a forged heartbeat of itself"] = 32,
        ["forgets removals when it compacts"] = 29,
        ["history: reaps deleted keys within the history"] = 29,
        ["resize: keeps R at 1"] = 29,
        ["pages: applies a change without its base"] = 28,
        ["never raises its heartbeat"] = 26,
        ["scenario: reads past a prepare while the members change"] = 25,
        ["acknowledges before it is durable"] = 23,
        ["forwards a write without asking, and again without a response"] = 19,
        ["suspects others because of its own pause"] = 19,
        ["commands: adds an entry to a stream twice"] = 18,
        ["commands: lets a fallback node answer nil"] = 18,
        ["watch: hides the overflow of a log"] = 18,
        ["churn: merges a returning member without the backlog"] = 17,
        ["merges by overwriting"] = 17,
        ["overwrites with hints"] = 17,
        ["directories: ignores what its peers remember"] = 16,
        ["commands: acknowledges a SET before the transactions ahead of it"] = 15,
        ["reads one replica"] = 14,
        ["shows old values too"] = 14,
        ["waits for one acknowledgement too few"] = 14,
        ["churn: lets an old delete remove a key that was created again"] = 12,
        ["drops the last batch and does not compare"] = 12,
        ["keeps the writer id of a restored directory"] = 15,
        ["ordered: relays no task"] = 12,
        ["scenario: acknowledges what its full memory refused"] = 12,
        ["strong: lets a lease live too long"] = 11,
        ["takes old heartbeats for new ones"] = 11,
        ["churn: overlooks an old value in a third node's hint"] = 10,
        ["continues without a member"] = 10,
        ["history: logs no expiry without a marker"] = 10,
        ["purges: folds nothing"] = 10,
        ["buckets: assumes that no client lowers W"] = 9,
        ["buckets: repairs old objects into the new generation"] = 9,
        ["heals no damaged record"] = 9,
        ["keeps its identity after a wipe"] = 9,
        ["merges no structured values"] = 9,
        ["ordered: appends without a majority when W is 1"] = 7,
        ["transfers: commits in each group by itself"] = 7,
        ["transfers: never settles"] = 7,
        ["counts a fallback as an owner"] = 6,
        ["instants: reads only the replicas"] = 6,
        ["adopts a configuration from one faulty peer"] = 5,
        ["frees values by its own clock"] = 5,
        ["hands out a context without the write itself"] = 5,
        ["pipelines: keeps its early writer id after a crash"] = 5,
        ["pushes a structured element before the earlier one has arrived"] = 5,
        ["quorums: counts one key's acknowledgement for its whole batch"] = 5,
        ["full stop: keeps the writes of a late member"] = 4,
        ["ignores the return of a peer"] = 4,
        ["ordered: runs a command after its deadline"] = 4,
        ["ordered: tests at any owner"] = 4,
        ["pipelines: acknowledges a last write that it has not run"] = 4,
        ["pipelines: runs its writes backwards"] = 4,
        ["scenario: waits for one copy while N may change"] = 4,
        ["strong: keeps no floor"] = 4,
        ["strong: never reaps"] = 4,
        ["watch: hides the end of a log"] = 4,
    };

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Every_mutant_is_caught_by_the_checker_of_its_promise()
    {
        // All mutants, or only those whose names contain one of the texts in this variable, which | separates.
        string words = Environment.GetEnvironmentVariable("AKKAKV_SIMULATION_MUTANTS") ?? "";
        Mutant[] mutants = [.. Mutant.All.Where(mutant => mutant.Drill is null && words.Split('|').Any(word => mutant.Name.Contains(word, StringComparison.Ordinal)))];
        var lines = new string[mutants.Length];
        Parallel.For(0, lines.Length, i => output.WriteLine(lines[i] = Hunt(mutants[i])));
        lines.Where(line => line.Contains("NOT DETECTED", StringComparison.Ordinal)).ShouldBeEmpty();
    }

    public static TheoryData<string> Drilled => [.. Mutant.All.Where(mutant => mutant.Drill is not null).Select(mutant => mutant.Name)];

    [Theory]
    [MemberData(nameof(Drilled))]
    public void A_drill_catches_its_mutant_and_passes_without_it(string name)
    {
        Mutant mutant = Mutant.All.Single(one => one.Name == name);

        mutant.Drill!(new WorldSeams()).ShouldBeNull();
        mutant.Drill(mutant.Seams).ShouldNotBeNull().Promise.ShouldBe(mutant.Promise);
    }

    [Fact]
    public void Every_promise_of_a_run_checker_has_a_mutant() =>
        Checkers.RunCheckers.All.Select(checker => checker.Promise).Except(Mutant.All.Select(mutant => mutant.Promise)).ShouldBeEmpty();

    [Fact]
    public void A_nondeterministic_actor_changes_the_trace()
    {
        WorldSeams seams = Mutant.Changing(ActorRole.Replica, () => new KnowsMoreThanItsMessages());
        int seeds = 0;
        bool differs = false;
        while (!differs && seeds < 20)
        {
            var options = new SimulationOptions((ulong)++seeds);
            differs = SimulationRun.Of(options, seams).TraceHash != SimulationRun.Of(options, seams).TraceHash;
        }

        output.WriteLine($"nondeterministic actor: {seeds} seeds");
        differs.ShouldBeTrue();
    }

    private static string Hunt(Mutant mutant)
    {
        var others = new SortedDictionary<string, int>(StringComparer.Ordinal);
        int first = 0;
        foreach (int seed in Enumerable.Range(1, SeedsMax).Prepend(KnownSeeds.GetValueOrDefault(mutant.Name, 1)).Distinct())
        {
            SimulationOptions options = mutant.Scenario(new((ulong)seed) { Changes = mutant.Changes, Structures = mutant.Structures });
            options = mutant.Ordered ? options with { Ordered = true, NoWatches = !mutant.Watches, Operations = 20, Ids = Occurrence.Never } : options;
            RunResult result = SimulationRun.Of(mutant.Strong ? options with { Strong = true, Operations = 20 } : options, mutant.Seams);
            if (result.Violation is not { } violation)
                continue;
            first = first == 0 ? seed : first;
            if (violation.Promise == mutant.Promise)
                return $"{mutant.Name}: detected after {first} seeds, by its own checker after {seed} ({mutant.Promise}){Others(others)}";
            others[violation.Promise] = others.GetValueOrDefault(violation.Promise) + 1;
        }

        return $"{mutant.Name}: NOT DETECTED by the checker of '{mutant.Promise}' in {SeedsMax} seeds{Others(others)}";
    }

    private static string Others(SortedDictionary<string, int> others) =>
        others.Count == 0 ? "" : "; before that: " + string.Join(", ", others.Select(pair => $"{pair.Value} × {pair.Key}"));
}
