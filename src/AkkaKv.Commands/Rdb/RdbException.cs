namespace AkkaKv.Commands.Rdb;

/// <summary>The bytes are not in the format of Redis's files and dumps. The message says where, and why.</summary>
internal sealed class RdbException(string message) : IOException(message);
