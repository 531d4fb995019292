namespace AkkaKv.Storage.Encryption;

/// <summary>A key file cannot be used, or lacks a key. This is never damage of the data, and nothing was changed.</summary>
public sealed class EncryptionKeyException(string message) : IOException(message);
