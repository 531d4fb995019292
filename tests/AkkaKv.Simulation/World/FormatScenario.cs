namespace AkkaKv.Simulation.World;

/// <summary>The format levels that the processes of a run allow.</summary>
public enum FormatScenario
{
    /// <summary>The newest level, from the founding on.</summary>
    Newest,

    /// <summary>The previous level throughout, as in a cluster that its operator holds back.</summary>
    Held,

    /// <summary>That level at first. Under faults, each node restarts with the newest level; some go back for a while.</summary>
    Previous,
}
