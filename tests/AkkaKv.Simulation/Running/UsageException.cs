namespace AkkaKv.Simulation.Running;

/// <summary>The arguments can't be used; the message says what is wrong, one error a line.</summary>
internal sealed class UsageException(string message) : Exception(message);
