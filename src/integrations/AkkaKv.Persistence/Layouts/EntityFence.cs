using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Layouts;

/// <summary>Ties one running actor to the entity that it has recovered. After an erasure, the same id names another entity.</summary>
/// <remarks>Sequence numbers cannot tell the two apart, because the next entity may reach those of the erased one.</remarks>
internal sealed class EntityFence(string persistenceId)
{
    /// <summary>Any entity of layout 1, whose head gets its id only at its first change in layout 2.</summary>
    public const ulong Migrated = ulong.MaxValue;

    // 0 until the actor has met a head.
    private ulong _entity;

    public string PersistenceId => persistenceId;

    /// <summary>Differs before and after an erasure; 0 for an absent head.</summary>
    public static ulong EntityOf(StreamHead head) => head.OldHighest > 0 || (head.Id == 0 && head.Highest > 0) ? Migrated : head.Id;

    /// <summary>Whether this is the actor's entity. The first one that it meets becomes that.</summary>
    public bool Admits(ulong entity) => Interlocked.CompareExchange(ref _entity, entity, 0) is var own && (own == 0 || own == entity);

    /// <exception cref="IOException">The actor's entity was erased.</exception>
    public void Require(StreamHead head)
    {
        if (!Admits(EntityOf(head)))
            throw new IOException($"'{persistenceId}' was erased while its actor ran, so nothing was changed. Start the actor again.");
    }
}
