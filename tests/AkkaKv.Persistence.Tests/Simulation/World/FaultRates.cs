namespace AkkaKv.Persistence.Tests.Simulation.World;

/// <summary>The share of requests that meet each fault. So faults happen while the journal is busy.</summary>
internal sealed record FaultRates
{
    /// <summary>The request or its reply takes up to 200 ms.</summary>
    public double Delay { get; init; }

    /// <summary>It takes up to 8 s.</summary>
    public double Stall { get; init; }

    /// <summary>One in eight writes of the keys with this prefix stalls, so that whole operations overtake one step of another.</summary>
    public string? SlowKeys { get; init; }

    /// <summary>The sender gets an error. A write has taken effect, does so later, or never does.</summary>
    public double Unknown { get; init; }

    /// <summary>The sender is killed.</summary>
    public double Crash { get; init; }

    /// <summary>The sender stops for up to 12 s.</summary>
    public double Pause { get; init; }

    /// <summary>The sender's wall clock jumps.</summary>
    public double ClockJump { get; init; }

    /// <summary>The key's partition loses its majority for up to 15 s.</summary>
    public double Outage { get; init; }

    /// <summary>For up to 12 s, the store accepts only the writes that make a key smaller.</summary>
    public double Full { get; init; }

    /// <summary>A poll of the watch fails, or loses events.</summary>
    public double WatchGap { get; init; }
}

/// <summary>A deliberate fault of the journal, made by changing what it sends and receives.</summary>
/// <param name="Checker">The checker that must detect it.</param>
internal sealed record Mutant(string Checker)
{
    /// <summary>Takes the name of a process, its request, and the function that gives a request to the store.</summary>
    public Func<string, Api.StrongStep, Func<Api.StrongStep, Api.StrongResult>, Api.StrongResult> Send { get; init; } =
        static (_, step, send) => send(step);

    public Predicate<string> HidesEventsOf { get; init; } = static _ => false;
}
