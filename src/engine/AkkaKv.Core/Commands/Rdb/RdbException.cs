namespace AkkaKv.Commands.Rdb;

/// <summary>The bytes are not in the format of Redis's files and dumps. The message says where, and why.</summary>
internal sealed class RdbException(string message) : IOException(message)
{
    /// <summary>Only the content of one value is wrong. Its bytes have been read, so the next ones can be.</summary>
    public bool IsWithinValue { get; init; }
}
