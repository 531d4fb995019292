namespace AkkaKv.Storage.Log;

/// <summary>When a write is acknowledged. The numbers are on disk: never reuse one.</summary>
public enum Durability : byte
{
    /// <summary>After the sync: the write survives a power failure. The default.</summary>
    Always = 0,

    /// <summary>
    /// After the write: it survives the end of the process; a power failure loses up to one sync interval.
    /// </summary>
    Interval = 1,

    /// <summary>After the write; the system decides when to sync.</summary>
    None = 2,
}
