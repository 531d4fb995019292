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
        ["proposes another value than the accepted one"] = 452,
        ["never accepts writes again after its disk was full"] = 430,
        ["does not fence"] = 793,
        ["ages the ids of updates by leaps of the time"] = 204,
        ["takes a full disk for a broken one"] = 174,
        ["overwrites with hints"] = 145,
        ["acknowledges what its full disk refused"] = 132,
        ["empties a replaced file that a backup still reads"] = 130,
        ["scenario: repeats commands after two disks were lost in turn"] = 417,
        ["touches the sequence before it looks for a rollback"] = 97,
        ["never scrubs"] = 81,
        ["reaps tombstones at once"] = 76,
        ["keeps the writer id of a restored directory"] = 74,
        ["believes every digest"] = 73,
        ["full stop: commits a staged transaction that lacks an intent"] = 65,
        ["full stop: keeps the writes of a late member"] = 55,
        ["full stop: aborts a staged transaction that has all its intents"] = 11,
        ["watch: keeps its first members"] = 64,
        ["drops the last batch and does not compare"] = 63,
        ["resize: keeps R at 1"] = 56,
        ["buckets: acknowledges a write of an old generation"] = 48,
        ["waits for no replica but its own"] = 46,
        ["watch: hides the end of a log"] = 45,
        ["datacenters: reaps a tombstone during a cut"] = 43,
        ["datacenters: reaps without asking the members behind a cut"] = 43,
        ["uses a worker number before its lease"] = 43,
        ["uses the lease of the process before it"] = 42,
        ["history: delivers a state that a majority lacks"] = 41,
        ["waits for one acknowledgement too few"] = 39,
        ["reaps keys that an absent node still holds"] = 38,
        ["reaps too early"] = 38,
        ["churn: overlooks a member's old value"] = 36,
        ["transfers: never sweeps"] = 36,
        ["stays behind a forged heartbeat of itself"] = 32,
        ["caches: drops its own copy"] = 29,
        ["forgets removals when it compacts"] = 29,
        ["history: reaps deleted keys within the history"] = 29,
        ["never raises its heartbeat"] = 26,
        ["forgets facts when it compacts"] = 23,
        ["reads one replica at times"] = 20,
        ["skips the epoch in which both rings are written to"] = 20,
        ["forwards a write without asking, and again without a response"] = 19,
        ["resize: gives both rings the same N"] = 19,
        ["commands: adds an entry to a stream twice"] = 18,
        ["formats: activates a level before all have stored it"] = 18,
        ["watch: hides the overflow of a log"] = 18,
        ["acknowledges before it is durable"] = 17,
        ["churn: merges a returning member without the backlog"] = 17,
        ["forgets removals in its indexes"] = 17,
        ["merges by overwriting"] = 17,
        ["ordered: runs a condition without a majority"] = 17,
        ["reads one replica"] = 17,
        ["directories: ignores what its peers remember"] = 16,
        ["counts a fallback as an owner"] = 14,
        ["shows old values too"] = 14,
        ["scenario: acknowledges what its full memory refused"] = 12,
        ["commands: acknowledges a SET before the transactions ahead of it"] = 11,
        ["strong: lets a lease live too long"] = 11,
        ["suspects others because of its own pause"] = 11,
        ["takes old heartbeats for new ones"] = 11,
        ["churn: overlooks an old value in a third node's hint"] = 10,
        ["continues without a member"] = 10,
        ["history: logs no expiry without a marker"] = 10,
        ["purges: folds nothing"] = 10,
        ["strong: votes after losing its disk"] = 10,
        ["buckets: repairs old objects into the new generation"] = 9,
        ["commands: splits an MGET"] = 9,
        ["heals no damaged record"] = 9,
        ["keeps its identity after a wipe"] = 9,
        ["merges no structured values"] = 9,
        ["quorums: counts one key's acknowledgement for its whole batch"] = 8,
        ["uses an index although its data file has changed"] = 8,
        ["instants: continues before all nodes have paused"] = 7,
        ["ordered: appends without a majority when W is 1"] = 7,
        ["buckets: assumes that no client lowers W"] = 6,
        ["buckets: does not wait for the members"] = 6,
        ["adopts a configuration from one faulty peer"] = 5,
        ["churn: lets an old delete remove a key that was created again"] = 5,
        ["commands: lets a fallback node answer nil"] = 5,
        ["frees values by its own clock"] = 5,
        ["hands out a context without the write itself"] = 5,
        ["ordered: tests at any owner"] = 5,
        ["pipelines: keeps its early writer id after a crash"] = 5,
        ["pushes a structured element before the earlier one has arrived"] = 5,
        ["transfers: aborts a staged transaction that has all its intents"] = 5,
        ["transfers: commits a staged transaction that lacks an intent"] = 5,
        ["pages: applies a change without its base"] = 4,
        ["strong: keeps no floor"] = 4,
        ["strong: never reaps"] = 4,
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
