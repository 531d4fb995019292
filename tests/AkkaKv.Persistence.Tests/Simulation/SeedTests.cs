using System.Globalization;
using AkkaKv.Persistence.Tests.Simulation.Clients;

namespace AkkaKv.Persistence.Tests.Simulation;

/// <summary>The real journal on virtual time under seeded faults. See docs/internals/simulator.md.</summary>
public sealed class SeedTests(ITestOutputHelper output)
{
    private const string SeedsVariable = "AKKAKV_JOURNAL_SEEDS", ReplayVariable = "AKKAKV_JOURNAL_REPLAY";

    public static TheoryData<string> MutantNames => [.. Mutants.All.Keys];

    [Fact]
    public Task The_journal_keeps_its_promises_under_faults() => SweepAsync(24);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task The_promises_hold_for_many_seeds() => SweepAsync(2000);

    /// <summary>A seed runs differently after a change of the journal or of the scenario, so a fault also needs a test of its own.</summary>
    [Theory]
    [InlineData(11, "a live query failed because a full store refused a step of the migration")]
    [InlineData(61, "an idle process reported an open order after a full store had space again")]
    [InlineData(70, "a live query of all events failed because a full store could not begin the journal")]
    [InlineData(163, "a repeated request created the head of an erased entity again")]
    [InlineData(218, "a query of all events gave a new event the offset of an erased one")]
    [InlineData(457, "an upload was published after an erasure had removed its parts")]
    [InlineData(750, "a backup had a copy that a slow process had archived after its erasure")]
    [InlineData(810, "a full store kept a slow process from removing a copy that it had archived after its erasure")]
    [InlineData(856, "an append failed instead of waiting for its partition, while it looked for its outcome")]
    [InlineData(1878, "a late request of a migration deleted a page that a restore had brought back")]
    [InlineData(1998, "a late request of a migration overwrote an entry that a restore had brought back")]
    public async Task A_seed_that_has_found_a_fault_passes(int seed, string fault) =>
        (await JournalRun.OfAsync(seed)).Violations.ShouldBeEmpty(fault);

    [Fact]
    public async Task A_seed_gives_the_same_trace_each_time()
    {
        List<ulong> digests = [];
        for (int seed = 1; seed <= 6; seed++)
        {
            JournalRun[] twins = await Task.WhenAll(JournalRun.OfAsync(seed), JournalRun.OfAsync(seed));
            twins[1].Digest.ShouldBe(twins[0].Digest, $"seed {seed}");
            digests.Add(twins[0].Digest);
        }

        digests.ShouldBeUnique();
    }

    [Theory]
    [MemberData(nameof(MutantNames))]
    [Trait(Tier.Name, Tier.Full)]
    public async Task The_right_checker_detects_a_mutant(string name)
    {
        (World.Mutant mutant, string? found) = (Mutants.All[name], null);
        for (int seed = 1; seed <= 500 && found is null; seed++)
        {
            found = Array.Find((await JournalRun.OfAsync(seed, mutant)).Violations, text => text.StartsWith(mutant.Checker, StringComparison.Ordinal));
            if (found is not null)
                output.WriteLine($"seed {seed}: {found}");
        }

        found.ShouldNotBeNull();
    }

    private static int? Setting(string name) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    private static string Report(int seed, JournalRun run) =>
        $"Seed {seed}: {string.Join("\n  ", run.Violations)}\n  Replay it: {ReplayVariable}={seed} dotnet test tests/AkkaKv.Persistence.Tests "
        + $"-c Release --filter {nameof(The_journal_keeps_its_promises_under_faults)}";

    private async Task SweepAsync(int seeds)
    {
        if (Setting(ReplayVariable) is { } replayed)
        {
            JournalRun run = await JournalRun.OfAsync(replayed, print: output.WriteLine);
            run.Violations.ShouldBeEmpty();
            return;
        }

        (List<string> failures, Dictionary<string, long> counts) = ([], []);
        for (int seed = 1; seed <= (Setting(SeedsVariable) ?? seeds); seed++)
        {
            JournalRun run = await JournalRun.OfAsync(seed);
            if (run.Violations.Length > 0)
                failures.Add(Report(seed, run));
            foreach ((string name, long count) in CountsOf(run))
                counts[name] = counts.GetValueOrDefault(name) + count;
        }

        output.WriteLine(string.Join(", ", counts.Select(static one => $"{one.Value} {one.Key}")));
        failures.Count.ShouldBe(0, string.Join('\n', failures));
        counts.Where(static one => one.Value == 0).ShouldBeEmpty("a sweep must reach each of these");
    }

    private static (string, long)[] CountsOf(JournalRun run)
    {
        List<Call> calls = run.History.Calls;
        return
        [
            ("requests", run.Requests),
            ("acknowledged appends", calls.Count(static call => call is Append { IsStored: true })),
            ("of them with an open order", calls.Count(static call => call is Append { IsStored: true, IsOrderOpen: true })),
            ("refused appends", calls.Count(static call => call is Append { IsRefused: true })),
            ("appends with an unknown outcome", calls.Count(static call => call is Append { HasReturned: false })),
            ("complete reads", calls.Count(static call => call is Read { CompleteUpTo: > 0 })),
            ("of them live", calls.Count(static call => call is Read { CompleteUpTo: > 0, IsLive: true })),
            ("erasures", calls.Count(static call => call is Erase { HasReturned: true })),
            ("interrupted erasures", calls.Count(static call => call is Erase { HasReturned: false })),
            ("appends of the last release", calls.Count(static call => call is Append { IsStored: true, PrefersLayout1: true })),
            ("calls of MigrateAsync under faults", calls.Count(call => call is Migration && call.Began < run.HealedAt)),
            ("restores", run.History.Restores.Count),
        ];
    }
}
