using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Logs;

internal enum CommitOutcome
{
    Committed,

    /// <summary>Another append has used the sequence numbers.</summary>
    Conflict,

    /// <summary>The sequence numbers are used, and only the stream's events show by which append.</summary>
    Overtaken,
}

/// <summary>How a writer learns whether its append was stored.</summary>
internal static class Appends
{
    /// <summary>Gives an append the id by which its writer recognizes it in a log, a head or a stream.</summary>
    public static void Identify(this Change append, JournalBucket bucket)
    {
        append.AppendId = bucket.NewId();
        if (append.Events is [.., var last])
            last.AppendId = append.AppendId;
    }

    public static IOException UnknownOutcome(Change change, Exception cause) =>
        new($"A write to {change.Stream} has failed, and only a recovery shows whether it was stored. {cause.Message}", cause);
}
