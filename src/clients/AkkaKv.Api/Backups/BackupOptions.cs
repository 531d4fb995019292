namespace AkkaKv.Api.Backups;

/// <summary>How a backup is made, and which earlier ones are kept. Without a rule for keeping, none is deleted.</summary>
public sealed record BackupOptions
{
    /// <summary>Copies every file, and shares none with the previous backup.</summary>
    public bool Full { get; init; }

    /// <summary>Fails unless the backup is whole and of one instant. Default true; false acts as <c>--best-effort</c>.</summary>
    public bool RequireInstant { get; init; } = true;

    /// <summary>The members to leave out. A backup of one instant can do without fewer than W.</summary>
    public IReadOnlyList<string> Without { get; init; } = [];

    /// <summary>Also leaves out unreachable members, if they are too few to have acknowledged a write alone.</summary>
    public bool WithoutUnreachable { get; init; }

    /// <summary>Keeps so many of the newest backups.</summary>
    public int Keep { get; init; }

    /// <summary>Keeps the last backup of so many days that have one, by UTC.</summary>
    public int KeepDaily { get; init; }

    /// <summary>Keeps the last backup of so many weeks that have one. A week begins on Monday.</summary>
    public int KeepWeekly { get; init; }

    /// <summary>Keeps the last backup of so many months that have one.</summary>
    public int KeepMonthly { get; init; }
}

/// <summary>A complete and verified backup.</summary>
/// <param name="Folder">Its path.</param>
/// <param name="IsInstant">It is a state in which the whole cluster was at one moment, with all acknowledged writes.</param>
/// <param name="Without">The members that were left out.</param>
/// <param name="BytesCopied">The bytes that came from the nodes.</param>
/// <param name="BytesLinked">The bytes that it shares with the previous backup.</param>
/// <param name="Deleted">The paths of the earlier backups that no rule has kept.</param>
public sealed record BackupResult(
    string Folder, bool IsInstant, IReadOnlyList<string> Without, long BytesCopied, long BytesLinked, IReadOnlyList<string> Deleted);
