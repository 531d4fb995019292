using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>The stages of an upload.</summary>
internal enum UploadStage
{
    /// <summary>All its pages are saved, and it takes the next step.</summary>
    Open,

    /// <summary>The pages of its last step are being written.</summary>
    Saving,

    /// <summary>It has been committed or abandoned, so sweeps no longer keep its pages.</summary>
    Ended,
}

/// <summary>The next values of a key, which no reader sees before their commit. See ADR 106.</summary>
/// <param name="first">One of the <see cref="CopyDots"/>, so only another copy can cover its dots before the commit.</param>
internal sealed class Upload(ulong id, Dot first, UnfinishedTree tree, ReplicaOptions options)
{
    /// <summary>An upload counts as at least this much memory, which bounds their number.</summary>
    public const int OverheadBytes = 16 << 10;

    private readonly List<VersionedValue> _plain = [];
    private long _plainBytes;
    private long _structureMillis;

    public ulong Id => id;

    public UnfinishedTree Tree => tree;

    public UploadStage Stage { get; set; }

    /// <summary>The number of the last step that it has taken.</summary>
    public int Steps { get; private set; }

    public TimeSpan UsedAt { get; set; }

    /// <summary>The bytes of the pages that were written since the last sweep.</summary>
    public long UnsweptBytes { get; set; }

    /// <summary>The dot of the next step, or of the commit.</summary>
    public Dot NextDot => first with { Counter = first.Counter + (ulong)Steps };

    /// <summary>Its structured value alone.</summary>
    public SiblingSet Structure =>
        new(Steps == 0 ? VersionVector.Empty : VersionVector.Of(first with { Counter = NextDot.Counter - 1 }), [], tree.Entries);

    /// <summary>Its memory while no pages are being written.</summary>
    public long RestingBytes => OverheadBytes + _plainBytes;

    // Under the writer of copies, a later copy would remove plain values that it has not seen. The lowest and highest ids are reserved.
    private ulong PlainWriter => (first.Counter & long.MaxValue) | (1UL << 62);

    /// <returns>Null when the key can take the dots of both its writers.</returns>
    public ReplicaOutcome? RefusalOf(SiblingSet held, ReplicaPutRequest commit) => PutRules.RefusalOf(held, commit, NextDot)
        ?? (_plain is [var one, ..] ? PutRules.RefusalOf(held, commit with { Context = commit.Context.With(NextDot) }, one.Dot) : null);

    /// <summary>True when the key has a later copy, so a merge would drop this one.</summary>
    public bool IsOvertakenIn(VersionVector seen) => seen.Covers(first);

    /// <returns>Why the upload cannot take the value or the update; null when it has.</returns>
    public KvError? Add(ValueContent content, long nowMillis, PageStore pages)
    {
        content = content with { WrittenAtMillis = Math.Min(content.WrittenAtMillis, nowMillis) };
        KvError? refusal = ContentTypes.IsStructured(content.ContentType) ? AddToStructure(content, pages) : AddPlain(content);
        Steps++;
        return refusal;
    }

    /// <summary>Its values, beside the bookkeeping that a delete of all earlier values has left.</summary>
    /// <param name="deleted">The key after a delete with <see cref="NextDot"/>.</param>
    public SiblingSet After(SiblingSet deleted)
    {
        if (_plain.Count + tree.Entries.Summary.Live == 0)
            return deleted;
        EntryTree left = deleted.StoredEntries;
        VersionedValue[] plain = [.. deleted.StoredPlain.Where(value => value.Dot != NextDot).Concat(_plain).Order(VersionedValue.Order)];
        VersionVector seen = _plain is [.., var last] ? deleted.Seen.With(last.Dot) : deleted.Seen;
        return new SiblingSet(seen, plain, tree.Entries.Splice([], [.. left.In(left.All)]), deleted.Intent);
    }

    // Merges may have given the key more values than one owner accepts.
    private KvError? AddPlain(ValueContent content)
    {
        if (content.Payload.Length > options.StructureBytesMax)
            return RequestErrors.ValueTooLarge(content.Payload.Length, options.StructureBytesMax);
        _plain.Add(new VersionedValue(new Dot(PlainWriter, (ulong)Steps + 1), content));
        _plainBytes += content.Payload.Length;
        long bytesMax = Math.Min(options.ObjectBytesMax, (long)CopyLimits.Owners * options.ShareBytesMax);
        return _plain.Count > CopyLimits.Owners * options.SiblingsMax || _plainBytes > bytesMax
            ? UploadErrors.TooManySiblings(CopyLimits.Owners * options.SiblingsMax, bytesMax)
            : null;
    }

    // All pieces run at the time of the original write. So the value keeps that time, and nothing expires between two pieces.
    private KvError? AddToStructure(ValueContent content, PageStore pages)
    {
        SiblingSet before = Structure;
        _structureMillis = before.HasPaths ? _structureMillis : content.WrittenAtMillis;
        WriteEffect effect = new StructuredWrite(content, before.Seen, ReplacesAll: true, NextDot, _structureMillis)
        {
            // With the long counter of a copy in each position, a full list would exceed its limit.
            PositionDot = new Dot(first.Counter, (ulong)Steps + 1),
            WrittenBytesMax = 2 * options.ShareBytesMax,
        }.ApplyTo(before);
        SiblingSet after = pages.Paged(tree.Key, effect.Set);
        PageStore.Prepare(after);
        tree.Entries = after.StoredEntries;
        return effect.Refusal;
    }
}
