namespace AkkaKv.Simulation.World;

/// <summary>The format levels that the processes of a run allow.</summary>
public enum FormatScenario
{
    /// <summary>The newest level, from the founding on.</summary>
    Newest,

    /// <summary>The label 4 throughout, as in a cluster whose dead member keeps the level from rising.</summary>
    Held,

    /// <summary>That level at first. Under faults, each node restarts with the newest level; some go back for a while.</summary>
    Previous,

    /// <summary>As <see cref="Previous"/>, but from level 1, which the directories of the first releases have.</summary>
    Upgrade,
}
