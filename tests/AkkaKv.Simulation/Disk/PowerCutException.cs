namespace AkkaKv.Simulation.Disk;

/// <summary>
/// The power of the node failed in the middle of a call. Not an <see cref="IOException"/>, so no store catches it.
/// </summary>
public sealed class PowerCutException() : Exception("the power failed");
