namespace AkkaKv.Core.Raft;

/// <summary>What a member must remember beside its entries.</summary>
/// <param name="Term">A member votes only while it raises its term. So the term also says that its vote in it is spent.</param>
/// <param name="IsRecovering">Its disk was lost or has gone back in time, so it may have forgotten votes and entries.</param>
internal readonly record struct HardState(ulong Term, bool IsRecovering);

/// <summary>What the store has of a log at its opening. All of it is synced.</summary>
/// <param name="Applied">The store's state includes at least these entries.</param>
/// <param name="Tail">The entries after them, which may or may not be committed.</param>
internal sealed record StoredLog(HardState State, LogPrefix Applied, IReadOnlyList<LogEntry> Tail)
{
    /// <summary>A power cut may have taken entries that were acknowledged without a sync. All synced ones are there.</summary>
    public bool IsForgetful { get; init; }
}

/// <summary>Something that a member asks of its host. The host begins the effects in their order.</summary>
internal abstract record RaftEffect;

internal sealed record SendMessage(int To, RaftMessage Message) : RaftEffect;

/// <summary>
/// A write, whose progress the host reports to <see cref="RaftMember.OnStored"/>. Writes, applied entries and copied keys share one
/// order on the disk, of which a crash keeps a prefix.
/// </summary>
/// <param name="Ticket">Rises with each write of a member.</param>
internal abstract record StoreWrite(ulong Ticket) : RaftEffect
{
    /// <summary>False when the store may sync it later. It must do so within a bounded time, because only synced entries commit.</summary>
    public virtual bool NeedsSync => true;
}

internal sealed record SaveState(ulong Ticket, HardState State) : StoreWrite(Ticket);

/// <summary>Appends entries. The first one also drops all stored entries from its index on, and no opening returns these.</summary>
internal sealed record SaveEntries(ulong Ticket, LogEntry[] Entries) : StoreWrite(Ticket)
{
    public override bool NeedsSync => Array.Exists(Entries, static entry => entry.NeedsSync);
}

/// <summary>Drops all stored entries, because the state includes this prefix without them.</summary>
internal sealed record ResetLog(ulong Ticket, LogPrefix Prefix) : StoreWrite(Ticket);

/// <summary>The host has reported an entry to <see cref="RaftMember.OnApplied"/>, and the store may now record that.</summary>
internal sealed record MarkApplied(LogEntry Entry) : RaftEffect;

/// <summary>Reads applied entries for a lagging member. The host must answer with <see cref="RaftMember.OnEntriesRead"/>.</summary>
/// <param name="After">The index before the first entry.</param>
/// <param name="BytesMax">The host reads no further entry after so many bytes.</param>
internal sealed record ReadEntries(int Member, long After, long BytesMax) : RaftEffect;

/// <summary>Entries from the store, and the name of the one before them.</summary>
internal sealed record EntriesRead(EntryId Previous, LogEntry[] Entries);

/// <summary>
/// Merges the applied state of another member into the own one, key by key, while that member continues. Each key must be read from a
/// state that includes the prefix. The host answers with <see cref="RaftMember.OnSnapshotCopied"/>, and may give up an earlier copy.
/// </summary>
internal sealed record CopySnapshot(int From, ulong Term, LogPrefix Prefix) : RaftEffect;
