using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;

namespace AkkaKv.Core.Origins;

/// <summary>One group, as the coordinator of a transaction knows it.</summary>
internal sealed class GroupPart(Group group)
{
    public Group Group => group;

    /// <summary>Its steps that have no result yet.</summary>
    public List<LogStep> Steps { get; } = [];

    /// <summary>The position of each of these steps in its request.</summary>
    public List<int> Positions { get; } = [];

    /// <summary>The call with these steps; null before it begins, and after its end.</summary>
    public LeaderCall? Call { get; set; }

    /// <summary>The transaction has seen keys of the group, so their holds must last until its commit.</summary>
    public bool HasHolds { get; set; }

    /// <summary>The leader has run a hold with <see cref="HoldTask.IsSpanning"/>.</summary>
    public bool KnowsOfOthers { get; set; }

    /// <summary>The key of its last step, or else of a program; null for neither.</summary>
    public StoreKey? LastKey { get; set; }

    /// <summary>The leader may have holds or waits of the transaction that no commit has ended.</summary>
    public bool NeedsRelease { get; set; }

    /// <summary>The keys of all its steps so far, if these have only taken keys or asked for copies; else null.</summary>
    public List<EntryKey>? OnlyTaken { get; set; }

    /// <summary>A step has changed a key, or the group records the result of a program.</summary>
    public bool IsWritten { get; set; }

    /// <inheritdoc cref="CommitTask.Programs"/>
    public ProgramResult[] Programs { get; set; } = [];

    /// <summary>The largest that a bucket of its steps asks for.</summary>
    public WriteHolders Holders { get; set; }

    /// <summary>The same for <see cref="LeaderCall.Copies"/>.</summary>
    public int Copies { get; set; }
}
