namespace AkkaKv.Storage.Disk;

/// <summary>
/// The data directory cannot be opened: it belongs to another node, is in use, has a newer format, is corrupt, or
/// cannot be read. The message states the requirement, the finding and what to do. Nothing was changed.
/// </summary>
public sealed class StoreOpenException(string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>The place that is corrupt; null when the directory cannot be opened for another reason.</summary>
    public StoreDamage? Damage { get; init; }
}
