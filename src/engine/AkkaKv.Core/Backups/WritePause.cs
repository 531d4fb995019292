namespace AkkaKv.Core.Backups;

/// <summary>One node's part of a cut: after its checkpoint, its store completes no write until the pause ends. See ADR 106.</summary>
/// <param name="beganAt">The time of the checkpoint. All times are those of the node's monotonic clock.</param>
public sealed class WritePause(TimeSpan beganAt)
{
    private Stage _stage;

    private enum Stage
    {
        /// <summary>The checkpoint has every write that the store has completed.</summary>
        Holding,

        /// <summary>That was true until the coordinator ended the pause.</summary>
        Resumed,

        /// <summary>The store may have completed further writes before that.</summary>
        Broken,
    }

    /// <summary>A node continues by itself after this time, well within the deadline of its requests.</summary>
    public static TimeSpan Limit { get; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long writes must still wait. The store asks before each commit, and continues at zero.</summary>
    public TimeSpan WaitAt(TimeSpan now)
    {
        if (now - beganAt >= Limit)
            Break();
        return _stage == Stage.Holding ? beganAt + Limit - now : TimeSpan.Zero;
    }

    /// <summary>The store continues without the coordinator.</summary>
    public void Break() => _stage = _stage == Stage.Holding ? Stage.Broken : _stage;

    /// <summary>The coordinator ends the pause.</summary>
    /// <returns>True when the pause has lasted until then.</returns>
    public bool Resume() => (_stage = _stage == Stage.Holding ? Stage.Resumed : _stage) == Stage.Resumed;
}
