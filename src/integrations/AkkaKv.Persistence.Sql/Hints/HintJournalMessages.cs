using Akka.Event;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>Writes an event. One at a time; the journal answers with <see cref="HintsAppended"/>, or it ends.</summary>
internal sealed record HintsAppendRequest(byte[] Event);

/// <summary>The event is durable.</summary>
internal sealed record HintsAppended
{
    public static HintsAppended Instance { get; } = new();
}

/// <summary>Writes every record as a snapshot, so that older events can be removed. Not answered.</summary>
internal sealed record HintsSnapshotRequest(byte[] Everything);

/// <summary>The records that the journal held when it was opened.</summary>
internal sealed record HintsRecovered(Dictionary<StoreKey, ReadOnlyMemory<byte>> Records);

/// <summary>The database failed; the journal ends after this.</summary>
internal sealed record HintsFailed(string Reason);

/// <summary>A journal that has ended may be opened again.</summary>
internal sealed class HintsReopenRequest : IDeadLetterSuppression
{
    public static HintsReopenRequest Instance { get; } = new();
}
