namespace AkkaKv.Persistence;

/// <summary>Another incarnation of a persistent actor has appended first, or its entity was erased. Akka stops the actor.</summary>
public sealed class JournalConflictException(string persistenceId, long sequenceNr) : Exception(
    $"Another incarnation of '{persistenceId}' has used sequence number {sequenceNr}. The events from there on were not stored. "
    + "Start the actor again, so that it recovers.")
{
    /// <summary>The actor's id.</summary>
    public string PersistenceId { get; } = persistenceId;

    /// <summary>The first event that was not stored.</summary>
    public long SequenceNr { get; } = sequenceNr;
}
