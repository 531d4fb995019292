namespace AkkaKv.Persistence.Storage;

/// <summary>Where an actor's events are. A claim and an erasure both begin in <see cref="Unclaimed"/>, and end there.</summary>
internal enum ActorStage
{
    /// <summary>Its stream has all its events, and no log admits a change. An absent head has this stage.</summary>
    Unclaimed,

    /// <summary>The log that its head names has all changes that its stream lacks.</summary>
    Claimed,

    /// <summary>It cannot recover or append. Only the deletion of its head ends this stage.</summary>
    Erasing,
}

/// <summary>The index alternates between these.</summary>
internal enum IndexStage
{
    /// <summary>The streams of the queries have exactly the entries up to the cursors.</summary>
    Idle,

    /// <summary>The offsets of the next entries are fixed. Each stream may have a prefix of its share.</summary>
    Planned,
}

/// <summary>The stages of stored values, and what must hold in each value that layout 2 writes.</summary>
internal static class Stages
{
    public static ActorStage Stage(this StreamHead head) =>
        head.IsErasing ? ActorStage.Erasing : head.Claim != 0 ? ActorStage.Claimed : ActorStage.Unclaimed;

    public static IndexStage Stage(this IndexState state) => state.Plan.Count > 0 ? IndexStage.Planned : IndexStage.Idle;

    public static void RequireValid(string key, object value)
    {
        switch (value)
        {
            case StreamHead head:
                Invariant.Require(!head.IsErasing || head.Claim == 0, "an entity that is being erased has no claim", key);
                Invariant.Require(head.RemovedPages <= head.FirstPage, "only deleted pages are removed", (key, head.RemovedPages));
                Invariant.Require(head.FirstPage <= head.Pages, "only written pages are deleted", (key, head.FirstPage, head.Pages));
                Invariant.Require(head.FirstChunk <= head.Chunks, "only written chunks are deleted", (key, head.FirstChunk, head.Chunks));
                Invariant.Require(head.Chunks <= head.ChunkKeys, "a head counts the keys of its chunks", (key, head.Chunks));
                RequireAscending(key, head.PagedTo, head.Tail);
                break;
            case LogState state:
                Invariant.Require(state.Cleared <= state.Consumed, "only consumed entries are cleared", (key, state));
                Invariant.Require(state.Consumed <= state.Checkpoint, "only copied entries are consumed", (key, state));
                Invariant.Require(state.Checkpoint <= state.CarriedTo, "changes are carried to later entries", (key, state));
                break;
            case LogEntry entry:
                foreach (Change change in entry.Changes)
                {
                    Invariant.Require(change.Claim != 0, "a change has its actor's claim", (key, change.Stream));
                    Invariant.Require(change.CarriedFrom < entry.Number, "a carried change has an earlier entry", (key, change.Stream));
                }

                break;
        }
    }

    public static void RequireAscending(string stream, long after, IEnumerable<StoredEvent> events)
    {
        foreach (long position in events.Select(stored => stored.PositionIn(stream)))
        {
            Invariant.Require(position > after, "the positions in a stream rise", (stream, after, position));
            after = position;
        }
    }
}
