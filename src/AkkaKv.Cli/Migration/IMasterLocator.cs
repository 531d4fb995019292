namespace AkkaKv.Cli.Migration;

/// <summary>The servers that have the keys of Redis at one moment.</summary>
/// <param name="Owners">For each slot, the index of its master, or -1 without one. Null when one master has all keys.</param>
internal sealed record SourceLayout(Uri[] Masters, int[]? Owners = null)
{
    /// <summary>Why the keys cannot be read yet; null when they can.</summary>
    public string? Obstacle { get; init; }

    public bool HasSameOwners(SourceLayout other) => Masters.SequenceEqual(other.Masters) && Owners.AsSpan().SequenceEqual(other.Owners);
}

/// <summary>Finds the masters of one kind of deployment. Calls do not overlap.</summary>
internal interface IMasterLocator
{
    /// <exception cref="IOException">They are not known for certain now.</exception>
    Task<SourceLayout> LocateAsync();
}
