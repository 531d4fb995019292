namespace AkkaKv.Simulation.World;

/// <summary>In which seeds a feature is part of the run. The names are those of the command line.</summary>
public enum Occurrence
{
    /// <summary>In some seeds, as drawn.</summary>
    Sometimes,

    Always,

    Never,
}
