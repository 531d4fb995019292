namespace AkkaKv.Persistence.Tests.Simulation.Clients;

/// <summary>A call as its client saw it. Its times are ticks of a counter that all clients share.</summary>
internal abstract record Call
{
    public const long Never = long.MaxValue;

    public int Number { get; set; }

    public string Process { get; set; } = "";

    /// <summary>The restores before its process began.</summary>
    public int Restores { get; set; }

    public long Began { get; set; }

    /// <summary>When it returned or failed, or its process was killed.</summary>
    public long Ended { get; set; } = Never;

    /// <summary>It returned without an error. Otherwise its outcome is unknown.</summary>
    public bool HasReturned { get; set; }

    public long ReturnedAt => HasReturned ? Ended : Never;

    public sealed override string ToString() => $"{GetType().Name} #{Number} ({Subject}) of {Process}";

    protected abstract string Subject { get; }

    /// <summary>The call if all processes had been killed at this time.</summary>
    public virtual Call Until(long time) => Ended <= time ? this : this with { Ended = time, HasReturned = false };
}

/// <param name="Previous">The append of the last event that the actor knew; 0 if it knew none.</param>
internal sealed record Append(string Id, long Lowest, long Highest, string[] Tags, int Previous) : Call
{
    /// <summary>A process of the last release sends it, which uses layout 1 until it meets the migration.</summary>
    public bool PrefersLayout1 { get; init; }

    public bool IsStored { get; set; }

    /// <summary>The log or the health check of its process said so while it ran.</summary>
    public bool IsOrderOpen { get; set; }

    public long AcknowledgedAt => IsStored ? ReturnedAt : Never;

    public bool IsRefused => HasReturned && !IsStored;

    protected override string Subject => $"{Id} {Lowest} to {Highest}";
}

internal readonly record struct SeenEvent(int Append, long SequenceNr, long Offset, long SeenAt);

/// <summary>A recovery or a query. It begins at a sequence number in an actor's stream, and otherwise at an offset.</summary>
internal sealed record Read(string Stream, long From) : Call
{
    public List<SeenEvent> Events { get; init; } = [];

    /// <summary>It must have all events that a client knew before this time; 0 if it was not read to its end.</summary>
    public long CompleteUpTo { get; set; }

    /// <summary>Only of a recovery.</summary>
    public long? Highest { get; set; }

    public bool IsLive { get; init; }

    public bool IsRecovery { get; init; }

    protected override string Subject => $"{Stream} from {From}{(IsLive ? ", live" : "")}";

    public override Call Until(long time) => Ended <= time
        ? this
        : (Read)base.Until(time) with { Events = Events.FindAll(seen => seen.SeenAt < time), CompleteUpTo = 0, Highest = null };
}

internal sealed record IdListing : Call
{
    public List<string> Ids { get; } = [];

    protected override string Subject => string.Join(' ', Ids);
}

internal sealed record Deletion(string Stream, long To) : Call
{
    protected override string Subject => $"{Stream} to {To}";
}

internal sealed record Erase(string[] Ids) : Call
{
    protected override string Subject => string.Join(' ', Ids);
}

internal sealed record Migration : Call
{
    protected override string Subject => "to layout 2";
}

/// <param name="State">The append of the actor's last event.</param>
internal sealed record SnapshotSave(string Id, long SequenceNr, int State) : Call
{
    protected override string Subject => $"{Id} at {SequenceNr}";
}

internal sealed record SnapshotLoad(string Id) : Call
{
    /// <summary>The number of the save; 0 for none.</summary>
    public int Found { get; set; }

    protected override string Subject => Id;
}
