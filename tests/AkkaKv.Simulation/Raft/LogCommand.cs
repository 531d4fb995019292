using System.CommandLine;

namespace AkkaKv.Simulation.Raft;

/// <summary>Runs seeds of the replicated logs alone, which is far quicker than with whole nodes.</summary>
internal static class LogCommand
{
    public static Command Build()
    {
        var first = new Option<ulong>("--first") { Description = "The first seed.", DefaultValueFactory = static _ => 1 };
        var seeds = new Option<ulong>("--seeds") { Description = "The number of seeds.", DefaultValueFactory = static _ => 200 };
        var tell = new Option<bool>("--transcript") { Description = "Prints each fault, and each effect of a member." };
        var command = new Command("log", "Checks the replicated logs under faults, with a model of the store.") { first, seeds, tell };
        command.SetAction(parse => Run(parse.GetValue(first), parse.GetValue(seeds), parse.GetValue(tell) ? Console.WriteLine : null));
        return command;
    }

    public static string Describe(ulong seed, LogViolationException violation) =>
        $"seed {seed} breaks {violation.Promise}: {violation.Message}\nreplay it with: log --first {seed} --seeds 1 --transcript";

    private static int Run(ulong first, ulong seeds, Action<string>? tell)
    {
        (var counts, int failed, int lossy, long writes) = (new SortedDictionary<string, long>(StringComparer.Ordinal), 0, 0, 0);
        for (ulong seed = first; seed < first + seeds; seed++)
        {
            var world = new LogWorld(LogScenario.Draw(seed), tell: tell);
            if (world.Run() is { } violation)
            {
                failed++;
                Console.WriteLine(Describe(seed, violation));
            }

            lossy += world.Checker.HasLostCopies ? 1 : 0;
            writes += world.Clients.Sum(static client => client.Succeeded);
            foreach ((string kind, long count) in world.Counts)
                counts[kind] = counts.GetValueOrDefault(kind) + count;
        }

        Console.WriteLine($"counted: {writes} writes, {string.Join(", ", counts.Select(static one => $"{one.Key} {one.Value}"))}");
        Console.WriteLine($"{seeds} seeds, {failed} failed; {lossy} lost most disks of a log, so only their progress was checked");
        return failed == 0 ? 0 : 1;
    }
}
