namespace AkkaKv.Simulation.Running;

/// <summary>Clients that a flag adds to a run.</summary>
internal interface IWorkload
{
    /// <summary>The faults do not heal while this is false.</summary>
    bool IsOver => true;

    void Start();

    /// <summary>Runs after healing.</summary>
    void Check()
    {
    }
}
