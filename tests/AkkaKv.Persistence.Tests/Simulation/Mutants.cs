using System.Text;
using AkkaKv.Api;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Simulation.Checkers;
using AkkaKv.Persistence.Tests.Simulation.World;
using Google.Protobuf;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Simulation;

/// <summary>Faults that the checkers must detect. Each has the effect of one mistake in the journal.</summary>
internal static class Mutants
{
    public static Dictionary<string, Mutant> All { get; } = new()
    {
        ["a query skips an offset"] = new(nameof(OffsetChecker)) { Send = SkipFirstOfPage },
        ["a pair is inverted, because each process has its own rounds"] = new(nameof(OrderChecker))
        {
            Send = static (process, step, send) => send(KeyOf(step) == "order" ? step with { Key = Encoding.ASCII.GetBytes($"order/{process}") } : step),
        },
        ["a pair is inverted, because an entry is acknowledged before its round has ended"] = new(nameof(OrderChecker))
        {
            Send = static (_, step, send) =>
                step.Kind == StepKind.Put && KeyOf(step) == "order" && step.IfVersion > 0 ? new StrongResult(true, [new(step.IfVersion.Value)]) : send(step),
        },
        ["a checkpoint undoes an erasure"] = new(nameof(ErasureChecker))
        {
            Send = static (_, step, send) => send(step) is var result && IsHeadOfActor(step) && result is { Succeeded: false, Steps: [{ Version: 0 }] }
                ? send(step with { IfVersion = 0 })
                : result,
        },
        ["an entry overwrites that of another process"] = new(nameof(AppendChecker))
        {
            Send = static (_, step, send) => send(IsEntry(step) ? step with { IfVersion = null } : step),
        },
        ["a live query is not woken"] = new(nameof(CompletenessChecker)) { HidesEventsOf = static key => key.StartsWith("tags/", StringComparison.Ordinal) },
        ["a process does not notice a restore"] = new(nameof(RestoreChecker))
        {
            Send = static (_, step, send) => step.Kind == StepKind.Get && KeyOf(step)[0] == '.' ? new StrongResult(true, [new(1)]) : send(step),
        },
    };

    private static bool IsHeadOfActor(StrongStep step) => step.Kind == StepKind.Put && KeyOf(step).Split('/') is ["events", _];

    // Only in the second process, so that the others show what it has missed.
    private static StrongResult SkipFirstOfPage(string process, StrongStep step, Func<StrongStep, StrongResult> send)
    {
        StrongResult result = send(step);
        if (process != "p2" || step.Kind != StepKind.Get || !KeyOf(step).StartsWith("pages/", StringComparison.Ordinal) || result.Steps[0].Version == 0)
            return result;
        Cell cell = Cell.Parser.ParseFrom(result.Steps[0].Value.Span[1..]);
        Page page = Page.Parser.ParseFrom(cell.Content);
        if (page.Events.Count < 2)
            return result;
        page.Events.RemoveAt(0);
        cell.Content = page.ToByteString();
        return result with { Steps = [result.Steps[0] with { Value = (byte[])[2, .. cell.ToByteArray()] }] };
    }
}
