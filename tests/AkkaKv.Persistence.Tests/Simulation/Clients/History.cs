namespace AkkaKv.Persistence.Tests.Simulation.Clients;

/// <param name="BackupAt">The instant of its backup.</param>
/// <param name="ClosedAt">When it began to write keys.</param>
internal sealed record Restore(long BackupAt, long ClosedAt);

/// <summary>The text of an event or of a snapshot that the bucket has at the end of a run.</summary>
/// <param name="Call">The append or the save.</param>
/// <param name="IsOrphan">Its writer was stopped before it could clean up, or the write took effect after an error.</param>
internal sealed record StoredText(string Key, int Call, bool IsOrphan);

/// <summary>All that the clients and the operator of a run saw.</summary>
internal sealed class History
{
    private long _ticks;

    /// <summary>By their numbers, which begin at 1.</summary>
    public List<Call> Calls { get; } = [];

    public List<Restore> Restores { get; } = [];

    public List<StoredText> Stored { get; } = [];

    /// <summary>Errors that the manual does not allow, and calls that never ended.</summary>
    public List<string> Failures { get; } = [];

    /// <summary>From here on, one process only reads.</summary>
    public long AuditAt { get; set; } = Call.Never;

    public long Tick() => ++_ticks;

    /// <summary>The calls that the processes after so many restores depend on. A backup is the state after a kill of all processes.</summary>
    public Call[] After(int restores)
    {
        IEnumerable<Call> own = Calls.Where(call => call.Restores == restores);
        if (restores == 0)
            return [.. own];
        long backup = Restores[restores - 1].BackupAt;
        return [.. After(restores - 1).Where(call => call.Began < backup).Select(call => call.Until(backup)), .. own];
    }
}
