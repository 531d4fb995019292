namespace AkkaKv.Simulation.Running;

/// <summary>The seeds to run, their options, and the contents of the report.</summary>
internal sealed record SweepOptions
{
    public ulong FirstSeed { get; init; } = 1;

    public long Seeds { get; init; } = 100;

    public double? Minutes { get; init; }

    /// <summary>The limit of the process's processor time, for each worker.</summary>
    public double? ProcessorMinutes { get; init; }

    /// <summary>Runs until stopped, and continues after a failure.</summary>
    public bool Soak { get; init; }

    public int Workers { get; init; } = Environment.ProcessorCount;

    /// <summary>Runs this one seed, with its transcript.</summary>
    public ulong? Replay { get; init; }

    /// <summary>Runs each N-th seed twice and compares the traces; 0 for never.</summary>
    public int TwiceEvery { get; init; } = 50;

    public bool Shrinks { get; init; } = true;

    /// <summary>
    /// With a replay: prints every event that contains this text, all of them if it is empty. Null prints the last ones of a failure.
    /// </summary>
    public string? Tell { get; init; }

    public SeedDraw Draw { get; init; } = new();
}
