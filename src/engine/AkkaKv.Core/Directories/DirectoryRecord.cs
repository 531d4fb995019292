namespace AkkaKv.Core.Directories;

/// <summary>What a node has found out about its data directory. The numbers are stored.</summary>
public enum DirectoryStage : byte
{
    /// <summary>No peer has contradicted it.</summary>
    Current = 0,

    /// <summary>It lacks votes that the node has given, and has not caught up yet.</summary>
    CatchingUp = 1,

    /// <summary>It has gone back in time. The node serves nothing, and waits until it knows the state of all other members.</summary>
    Outdated = 2,

    /// <summary>It is outdated, and the others can refill the node. The next opening sets its files aside.</summary>
    ToReplace = 3,

    /// <summary>It is outdated, but the cluster needs its data. The next opening treats it as a copy.</summary>
    ToKeep = 4,
}

/// <summary>The durable state of a <see cref="DirectoryActor"/>.</summary>
/// <param name="IdFloorMillis">The node may have issued Snowflake ids up to this time that the directory does not know.</param>
public sealed record DirectoryRecord(DirectoryStage Stage, DirectoryMark Own, long IdFloorMillis, DirectoryTable Table)
{
    public const string FactName = "directories";
}
