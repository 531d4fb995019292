namespace AkkaKv.Cli.Migration;

/// <summary>A migration gives up, because a fault has lasted too long. The message names it.</summary>
internal sealed class MigrationException(string message) : Exception(message);
