using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>The replies to a read that need pages, which a coordinator cannot merge.</summary>
internal sealed class PagedReplies(ReadTally tally)
{
    private readonly SortedDictionary<int, ObjectBundle> _bySlot = [];

    /// <summary>False when the merge of the other replies includes them.</summary>
    public bool HasNews => _bySlot.Keys.Any(slot => !Includes(ObjectHead.Of(tally.Merged), slot));

    /// <summary>An owner has a paged value that no other reply replaces.</summary>
    public bool HasValue => _bySlot.Keys.Any(slot => tally.IsOwner(slot) && !Includes(ObjectHead.Of(tally.Merged), slot));

    public bool TryAdd(int slot, ReadOnlyMemory<byte> bytes) =>
        ObjectBundle.TryDecode(bytes, out ObjectBundle bundle) && bundle.Paged.Count > 0 && _bySlot.TryAdd(slot, bundle);

    /// <summary>True when an owner's reply is known to include that of another slot.</summary>
    public bool Includes(int rank, int slot) => _bySlot.ContainsKey(slot)
        ? Includes(HeadOf(rank), slot)
        : HeadOf(rank).Includes(ObjectHead.Of(tally.Merged));

    public ObjectHead HeadOf(int rank) => _bySlot.TryGetValue(rank, out ObjectBundle? own) ? own.Paged[0]
        : tally.IsBehind(rank) ? ObjectHead.Empty : ObjectHead.Of(tally.Merged);

    // A head in a hint names a version that only owners have.
    private bool Includes(ObjectHead own, int slot) => own.Includes(ObjectHead.Of(_bySlot[slot].Set))
        && _bySlot[slot].Paged.All(head => own.Includes(head) || !tally.IsOwner(slot));
}
