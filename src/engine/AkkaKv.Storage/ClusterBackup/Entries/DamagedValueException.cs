namespace AkkaKv.Backup.Entries;

/// <summary>The <see cref="KeyValues.Pieces"/> of one entry cannot be read. Later entries can.</summary>
internal sealed class DamagedValueException(string message) : IOException(message);
