namespace AkkaKv.Storage.Encryption;

/// <summary>The keys of an encrypted store.</summary>
/// <param name="CurrentKey">The id of the key of new records.</param>
/// <param name="OlderKeys">Other keys that records may have, and "plain" while there may be plain ones. No further key is needed.</param>
/// <param name="BytesLeft">The bytes of the files that the rotation has yet to rewrite.</param>
/// <param name="Fault">Why the keys cannot be read or changed; null when they can.</param>
public sealed record EncryptionStatus(string CurrentKey, IReadOnlyList<string> OlderKeys, long BytesLeft, string? Fault);
