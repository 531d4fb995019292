namespace AkkaKv.Storage.Encryption;

/// <summary>The keys of a key file. Immutable.</summary>
/// <param name="origin">The file, for error texts.</param>
/// <param name="keys">At least one. The first is the current key; the others only decrypt.</param>
public sealed class KeyRing(string origin, IEnumerable<EncryptionKey> keys)
{
    public string Origin => origin;

    public IReadOnlyList<EncryptionKey> All { get; } = [.. keys.DistinctBy(static key => key.Id)];

    public EncryptionKey Current => All[0];

    internal EncryptionKey? Find(ulong id) => All.FirstOrDefault(key => key.Id == id);

    /// <exception cref="EncryptionKeyException">A key that the directory may need is missing.</exception>
    internal void Require(KeyUse use, string directory)
    {
        string[] missing = [.. use.Needed.Where(id => Find(id) is null).Select(EncryptionKey.TextOf)];
        if (missing.Length > 0)
        {
            throw new EncryptionKeyException(
                $"{directory} needs the encryption key {string.Join(" and ", missing)}, which {origin} lacks. Nothing was changed. "
                + "Put the key back, or use the right key file. 'akkakv store key list FILE' shows the keys of a file.");
        }
    }
}
