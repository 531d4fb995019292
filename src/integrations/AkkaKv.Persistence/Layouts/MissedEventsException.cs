namespace AkkaKv.Persistence.Layouts;

/// <summary>A query that must have every event has met some that were deleted.</summary>
/// <param name="events">Names them, and the call that has deleted them.</param>
/// <param name="offset">The query continues after it without them.</param>
internal sealed class MissedEventsException(string events, long offset) : IOException(events)
{
    public long Offset => offset;
}
