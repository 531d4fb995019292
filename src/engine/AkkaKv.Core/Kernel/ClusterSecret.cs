namespace AkkaKv.Core.Kernel;

/// <summary>128 random bits that only the members know. They seal the contexts of clients. See ADR 140.</summary>
/// <remarks>The host draws them from the system's generator: the cluster's id is public, and reveals an actor's random source.</remarks>
public sealed record ClusterSecret(ulong High, ulong Low)
{
    /// <summary>Takes the place of a secret in a configuration that an operator's tool carries.</summary>
    public static ClusterSecret Withheld { get; } = new(0, 0);

    /// <summary>Configurations appear in the texts of failed invariants.</summary>
    public override string ToString() => "(secret)";
}
