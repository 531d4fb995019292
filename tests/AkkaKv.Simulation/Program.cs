using AkkaKv.Simulation.Measuring;
using AkkaKv.Simulation.Membership;
using AkkaKv.Simulation.Raft;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Shrink;

try
{
    return CommandLine.Run(args, Run, MeasuringCommand.Build(), MembershipCommand.Build(), HistoryCommand.Build(), LogCommand.Build());
}
catch (UsageException error)
{
    Console.Error.WriteLine(error.Message);
    Console.Error.WriteLine("Run with --help for the options.");
    return 2;
}

static int Run(SweepOptions options) =>
    options.Replay is { } seed ? Replay(options.Draw.Of(seed), options.Tell) : Sweep(options);

static int Replay(SimulationOptions options, string? tell)
{
    RunResult result = tell is null ? SimulationRun.Of(options) : SimulationRun.Told(options, line =>
    {
        if (line.Contains(tell, StringComparison.Ordinal))
            Console.WriteLine(line);
    });
    if (result.Violation is null)
    {
        Console.WriteLine($"seed {options.Seed}: every promise held; trace hash {result.TraceHash:x16}, {result.Events} events, "
            + $"{result.VirtualTicks / (double)TimeSpan.TicksPerSecond:0.0} virtual seconds");
        return 0;
    }

    Console.Write(tell is null ? FailureReport.WithTranscript(result) : FailureReport.Of(result));
    return 1;
}

static int Sweep(SweepOptions options)
{
    var sweep = new SeedSweep(options);
    Console.CancelKeyPress += (_, pressed) =>
    {
        pressed.Cancel = true;
        sweep.Stop();
    };
    sweep.Run(Console.WriteLine, failure => Console.Write(FailureReport.Of(failure)));
    Console.Write(sweep.Summary.Report());
    if (sweep.WasStarved)
        Console.WriteLine("warning: --minutes ended the run before --processor-minutes, so fewer seeds ran. Repeat it on an idle machine.");
    if (sweep.Failures.Count == 0)
        return 0;
    if (options.Shrinks)
    {
        RunResult smallest = new Shrinker(SimulationRun.Of).Shrink(sweep.Failures[0]);
        Console.WriteLine("Reduced:");
        Console.Write(FailureReport.WithTranscript(smallest));
    }

    return 1;
}
