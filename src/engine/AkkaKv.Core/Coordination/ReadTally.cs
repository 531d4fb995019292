using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>
/// Counts the replies to one read against its quorum, and merges their objects. Sends no messages.
/// </summary>
/// <remarks>
/// A slot is one node that may be asked: the first slots are the owners by rank, the slots after them are fallbacks. Replicas
/// that agree send equal bytes (the encoding is canonical), so in the common case one object is decoded and nothing is
/// merged. A fallback counts, but only an owner knows that a key does not exist: without an owner there is no result.
/// </remarks>
/// <param name="needed">R.</param>
/// <param name="owners">The number of the key's owners.</param>
/// <param name="withoutValues">Merges summaries of the objects.</param>
public sealed class ReadTally(int needed, int owners, bool withoutValues = false)
{
    private Answer[] _answers = new Answer[owners];
    private bool _hasAnswer;

    private enum Answer : byte
    {
        None = 0,
        Same = 1,
        Failed = 2,
        Corrupt = 3,
        Behind = 4,
        OfFallback = 5,
        Paged = 6,
    }

    /// <summary>The number of slots; valid slot numbers are below it.</summary>
    public int Slots => _answers.Length;

    /// <summary>Nodes that replied with their object.</summary>
    public int Got { get; private set; }

    /// <summary>Owners among them.</summary>
    public int Owners { get; private set; }

    /// <summary>The replies that count towards the quorum.</summary>
    internal int Counted => Math.Min(Got, Owners + needed - 1);

    public bool IsReached => Got >= needed && Owners > 0;

    /// <summary>The merge of all replies so far.</summary>
    public SiblingSet Merged { get; private set; } = SiblingSet.Empty;

    /// <summary>The canonical bytes of <see cref="Merged"/>.</summary>
    public ReadOnlyMemory<byte> MergedBytes { get; private set; }

    /// <summary>True when no reply so far had an object, not even that of a deleted key.</summary>
    public bool IsNothing => MergedBytes.IsEmpty && Paged is not { HasNews: true };

    /// <summary>The replies that are not in <see cref="Merged"/>; null for none.</summary>
    internal PagedReplies? Paged { get; private set; }

    /// <summary>True when at least one reply or object was corrupt.</summary>
    public bool SawCorruption { get; private set; }

    /// <summary>True when some replies lack values that others have.</summary>
    public bool SawDifference { get; private set; }

    /// <summary>In the order of their slots.</summary>
    internal NodeId[] Fallbacks { get; private set; } = [];

    internal Witnesses Witnesses { get; private set; }

    /// <summary>Records the completeness of a slot's replica, which may come with a digest, before its reply counts.</summary>
    internal void Note(int slot, Completeness claim) => Witnesses = IsOwner(slot) ? Witnesses.WithClaim(slot, claim) : Witnesses;

    /// <summary>Adds a slot for a fallback.</summary>
    /// <returns>Its slot.</returns>
    public int AskFallback(NodeId node = default)
    {
        Fallbacks = [.. Fallbacks, node];
        _answers = [.. _answers, Answer.None];
        return _answers.Length - 1;
    }

    /// <summary>True for the number of a slot without a reply.</summary>
    public bool IsOpen(ulong slot) => slot < (ulong)_answers.Length && _answers[(int)slot] == Answer.None;

    public bool IsOwner(int slot) => slot < owners;

    /// <summary>The merge, or an owner's paged head, if it has this <see cref="VersionHash"/>; else empty.</summary>
    internal ReadOnlyMemory<byte> ObjectOf(ulong version)
    {
        for (int rank = 0; Paged is not null && rank < owners; rank++)
        {
            if (_answers[rank] == Answer.Paged && VersionHash.Of(Paged.HeadOf(rank)) == version)
                return Paged.HeadOf(rank).Bytes;
        }

        return VersionHash.Of(Merged) == version ? MergedBytes : default;
    }

    public void Count(int slot, ReplicaOutcome outcome, ReadOnlyMemory<byte> found)
    {
        if (outcome == ReplicaOutcome.Done)
            Add(slot, found);
        else if (outcome == ReplicaOutcome.Corrupt)
            FailCorrupt(slot);
        else
            Fail(slot);
    }

    /// <summary>Takes the reply of a slot; a second one of the same slot is ignored.</summary>
    public void Add(int slot, ReadOnlyMemory<byte> encoded)
    {
        if (!IsNew(slot))
            return;

        if (ObjectHead.NeedsPages(encoded) && (Paged ??= new PagedReplies(this)).TryAdd(slot, encoded))
        {
            Count(slot, Answer.Paged);
            return;
        }

        // A fallback sends the values.
        if (withoutValues)
            encoded = SiblingSetCodec.Summarize(encoded);

        // A fallback without a hint of the key lacks nothing: it holds only what owners missed.
        bool isNothing = !IsOwner(slot) && encoded.IsEmpty;
        if (isNothing || (_hasAnswer && encoded.Span.SequenceEqual(MergedBytes.Span)))
        {
            Count(slot, Answer.Same);
            return;
        }

        bool isReadable = withoutValues
            ? SiblingSetCodec.TryDecodeSummary(encoded, out SiblingSet set)
            : SiblingSetCodec.TryDecode(encoded, out set);
        if (!isReadable)
        {
            FailCorrupt(slot);
            return;
        }

        Take(slot, set, encoded);
    }

    /// <summary>Records that the node of a slot cannot reply.</summary>
    public void Fail(int slot)
    {
        if (IsNew(slot))
            _answers[slot] = Answer.Failed;
    }

    /// <summary>Records that the object of a slot's node is corrupt.</summary>
    public void FailCorrupt(int slot)
    {
        if (!IsNew(slot))
            return;
        _answers[slot] = Answer.Corrupt;
        SawCorruption = true;
    }

    /// <summary>True when the owner replied and lacks something of <see cref="Merged"/>.</summary>
    public bool IsBehind(int rank) =>
        _answers[rank] == Answer.Behind || (_answers[rank] == Answer.Paged && !Paged!.HeadOf(rank).Seen.Covers(Merged.Seen));

    /// <summary>True when the slot's node replied with its object.</summary>
    public bool HasAnswered(int slot) => _answers[slot] is Answer.Same or Answer.Behind or Answer.OfFallback or Answer.Paged;

    /// <summary>True when the slot's node replied that it cannot answer, or with a damaged object.</summary>
    public bool HasRefused(int slot) => _answers[slot] is Answer.Failed or Answer.Corrupt;

    private void Take(int slot, SiblingSet set, ReadOnlyMemory<byte> encoded)
    {
        if (!_hasAnswer)
        {
            _hasAnswer = true;
            Merged = set;
            MergedBytes = encoded;
            Count(slot, Answer.Same);
            return;
        }

        SiblingSet merged = Merged.Merge(set);
        if (!merged.Seen.IsReadable)
        {
            // The merge has a vector too long to be read, so neither a client nor a replica can take it.
            FailCorrupt(slot);
            return;
        }

        SawDifference = true;
        ReadOnlyMemory<byte> bytes = SiblingSetCodec.Encode(merged);
        if (!bytes.Span.SequenceEqual(MergedBytes.Span))
            MarkAllBehind();
        Count(slot, bytes.Span.SequenceEqual(encoded.Span) ? Answer.Same : Answer.Behind);
        Merged = merged;
        MergedBytes = bytes;
    }

    private void MarkAllBehind()
    {
        for (int rank = 0; rank < owners; rank++)
        {
            if (_answers[rank] == Answer.Same)
                _answers[rank] = Answer.Behind;
        }
    }

    private void Count(int slot, Answer answer)
    {
        _answers[slot] = IsOwner(slot) ? answer : Answer.OfFallback;
        Owners += IsOwner(slot) ? 1 : 0;
        Witnesses = IsOwner(slot) ? Witnesses.WithAnswer(slot) : Witnesses;
        Got++;
    }

    private bool IsNew(int slot)
    {
        Invariant.Require((uint)slot < (uint)_answers.Length, "an answer comes from a node that was asked", slot);
        return _answers[slot] == Answer.None;
    }
}
