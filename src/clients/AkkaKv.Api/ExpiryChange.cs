namespace AkkaKv.Api;

/// <summary>What a command that keeps a key's value does to its expiry. The numbers are sent between nodes.</summary>
internal enum ExpiryChange
{
    /// <summary>The write may have changed the value.</summary>
    None = 0,
    Set = 1,
    Removed = 2,
}
