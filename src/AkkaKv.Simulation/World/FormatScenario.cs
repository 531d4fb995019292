namespace AkkaKv.Simulation.World;

/// <summary>The format levels that the processes of a run allow.</summary>
public enum FormatScenario
{
    /// <summary>Level 1 throughout.</summary>
    Held,

    /// <summary>The newest level, from the founding on.</summary>
    Newest,

    /// <summary>Level 1 at first. Under faults, each node restarts with the newest level; some go back for a while.</summary>
    Upgrade,

    /// <summary>As <see cref="Upgrade"/>, but from the level of the previous release, so the level rises while terms are held.</summary>
    Previous,

    /// <summary>Level 2 throughout.</summary>
    Second,

    /// <summary>Level 3 throughout.</summary>
    Third,

    /// <summary>As <see cref="Previous"/>, but from level 2, so the upgrade skips a release.</summary>
    Earlier,
}
