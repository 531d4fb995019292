namespace AkkaKv.Core.Ordering;

/// <summary>The stages of an <see cref="OrderedWrite"/>. It passes them in this order, and may skip any. See ADR 84.</summary>
internal enum WriteStage
{
    /// <summary>It has no operations, and no vote reaches it.</summary>
    Free,

    /// <summary>It reads the own replica, and then a majority. No owner has a result, so each operation may still be sent back.</summary>
    /// <remarks>Operations that change nothing end here, unless a deposed primary could still change what they have read.</remarks>
    Reading,

    /// <summary>The owners store a result made from the own copy alone. Their votes bring unordered writes that it lacks.</summary>
    /// <remarks>That copy has a ballot of this term, or the key is known to be new, or the first operation overwrites it.</remarks>
    AcceptingUnread,

    /// <summary>A vote has brought such a write. Once a quorum has voted, the operations run again, under a later ballot.</summary>
    Outdated,

    /// <summary>The owners store a result that was made from the copies of a majority. A quorum with the own vote commits it.</summary>
    Accepting,
}
