using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>The changes that one request makes to the keys of a register. A method returns the same content for no change.</summary>
/// <remarks>
/// One plain value, or a few small ones, are listed in the register's head. Other keys are in the <see cref="KeyTree"/>. An earlier release
/// may have listed any key, a structured one as its JSON. Invariant: no key is in both places.
/// </remarks>
/// <param name="version">For all that the request writes.</param>
internal sealed class KeyWrites(RegisterRequest call, long version, int valueBytesMax)
{
    private const int ListedBytesMax = 2 << 10;

    // The other expired keys wait for later requests.
    public const int ExpiredKeysMax = 256;

    // Far longer than a lease, and than any pause of its holder. Without an end, the records of deleted keys would pile up.
    private const long FenceMillis = TimeSpan.MillisecondsPerDay;

    // A write that has seen this vector has seen all of a scratch set.
    private static readonly Dot Scratch = new(1, 1);
    private static readonly VersionVector ScratchSeen = VersionVector.Of(Scratch);

    public Dot Dot => new(OrderBallot.Writer, (ulong)Math.Max(1, call.TransactionBallot ?? version));

    private bool MayBeWatched => RedisDatabases.Contains(call.Request.Bucket);

    private long TrustedMillis => call.IsClockAhead ? 0 : call.NowMillis;

    // For values and intents that are stored already. The previous release took this much from clients.
    private int StoredBytesMax => 3 * RegisterChange.BytesMaxOf(valueBytesMax);

    /// <summary>The limit of the elements that a client's write adds, as in other buckets.</summary>
    public static int AddedBytesMaxOf(int valueBytesMax) => Math.Max(2 * valueBytesMax, 3 << 20);

    /// <summary>An expiry is a write. So a value that one node has seen expire does not return through a node with another clock.</summary>
    public RegisterContent Expire(RegisterContent content)
    {
        foreach (KeyEntry key in content.Keys)
            content = Expire(content, key);
        if (!content.Tree.Entries.Summary.HasExpiryBy(TrustedMillis))
            return content;
        if (content.Tree.EndMillis is > 0 and var end && end <= TrustedMillis && call.Retention.MillisIn(content) == 0)
            return (MayBeWatched ? RemovalMarks.WithAll(content, (ulong)end) : content) with { Tree = content.Tree.WithoutKeys() };
        IEnumerable<ReadOnlyMemory<byte>> used = call.Request.Steps.Select(static step => step.Key);
        ReadOnlyMemory<byte>[] due = [.. content.Tree.NamesDueAt(TrustedMillis).Take(ExpiredKeysMax)];
        return Expire(due.Aggregate(content, ExpireUpload), used.Concat(due));
    }

    public RegisterContent Expire(RegisterContent content, IEnumerable<ReadOnlyMemory<byte>> names) =>
        names.Aggregate(content, (rest, name) => rest.Tree.KeyOf(name) is { } key ? Expire(rest, key) : rest);

    /// <summary>Writes a plain value, or deletes the key.</summary>
    public RegisterContent Store(RegisterContent content, StrongStep step, ValueContent? value, DotView? structure = null)
    {
        KeyEntry? old = content.KeyOf(step.Key);
        long token = step.FencingToken ?? old?.FencingToken ?? content.FencingTokenOf(step.Key);
        KeyEntry? key = value is null ? null : new KeyEntry(step.Key, version, token, value) { Structure = structure };
        if (key is not null && old is not null && IsEdit(old, key.Value.Payload))
            key = key with { IsChunked = true };
        if (old is not null || key is not null)
            content = Replace(call.Retention.Mark(content), step.Key, old, key);
        else if (step.FencingToken is null)
            return content;
        if (old is not null && key is null && call.Retention.MillisIn(content) is > 0 and var keptMillis)
            content = WithRemoval(content, step.Key, Math.Max(call.NowMillis, call.Retention.NowMillis) + keptMillis);

        // A register may be freed at its last expiry without running a request, so a key that will expire leaves its token at once.
        return token == 0 || value is { ExpiresAtMillis: 0 }
            ? content
            : WithFence(content, step.Key, token, Math.Max(call.NowMillis, value?.ExpiresAtMillis ?? 0));
    }

    /// <summary>Moves the listed keys to a tree that has keys, so that no later write carries them.</summary>
    public RegisterContent Gather(RegisterContent content) => content.Tree.HasKeys ? content.Keys.Aggregate(content, MoveToTree) : content;

    /// <summary>Writes a structured value, or runs an update.</summary>
    /// <param name="changes">Those of commands, in the place of an update's JSON.</param>
    public WriteEffect Update(ref RegisterContent content, StrongStep step, ValueContent value, IReadOnlyList<Change>? changes)
    {
        KeyEntry? old = value.ContentType == ContentTypes.Update ? content.KeyOf(step.Key) : null;
        if (old is { Structure: null, Value.ContentType: ContentTypes.Structured })
            old = (content = MoveToTree(content, old)).KeyOf(step.Key);
        DotView root = content.Tree.RootOf(step.Key);
        EntryTree entries = old is null && root.Count > 0 ? root.Tree.Splice([root.Ranks], []) : root.Tree;
        bool isPlain = old is { Value.ContentType: not ContentTypes.Structured };
        var effect = new WriteEffect(new SiblingSet(ScratchSeen, isPlain ? [new(Scratch, old!.Value)] : [], entries), 0);
        ulong position = content.Tree.FirstPositionOf(step.Key, Dot);
        if (old is { Structure: null } && !isPlain)
            (effect, position) = (Parse(content, old), KeyTree.PositionsPerWrite);
        int bytesMax = call.Work == WorkLimits.OfReplay ? StoredBytesMax : Math.Min(StoredBytesMax, AddedBytesMaxOf(valueBytesMax));
        if (effect.Refusal is null)
        {
            effect = (WriteOf(root, value) with { Changes = changes, FirstPosition = position, WrittenBytesMax = bytesMax })
                .ApplyTo(effect.Set);
        }

        if (effect.Refusal is not null)
            return effect;
        DotView written = StructuredValue.VisibleOf(new DotView(effect.Set.Entries).Under(root.Path), TrustedMillis);
        content = written.Exists
            ? Store(content, step, written, value.WrittenAtMillis)
            : Store(content, step, effect.Set.WithoutHidden(TrustedMillis).Plain is [var only] ? only.Content : null);
        return effect;
    }

    /// <summary>Adds a piece of a copied value to a slot. It runs at the time of the original write, so nothing expires.</summary>
    public WriteEffect Copy(RegisterContent content, DotView root, ValueContent piece, long writtenAtMillis)
    {
        StructuredWrite write = WriteOf(root, piece) with
        {
            NowMillis = writtenAtMillis, IsClockAhead = false, KeepsRedisTypes = false, DefaultExpiryMillis = 0,
        };
        return write.ApplyTo(new SiblingSet(ScratchSeen, [], root.Tree));
    }

    /// <summary>Writes the parts of a structured value that have not expired. Without any, it deletes the key.</summary>
    public RegisterContent StoreVisible(RegisterContent content, StrongStep step, DotView root, long writtenAtMillis) =>
        StructuredValue.VisibleOf(root, TrustedMillis) is { Exists: true } rest
            && !(root.Summary.HasExpiryBy(TrustedMillis) && IsEmptyHash(rest))
            ? Store(content, step, rest, writtenAtMillis)
            : Store(content, step, value: null);

    /// <summary>The entries of a structured value; none for other values.</summary>
    public DotView StructureOf(RegisterContent content, KeyEntry? key) => key?.Structure
        ?? new DotView(key?.Value.ContentType == ContentTypes.Structured ? Parse(content, key).Set.Entries : EntryTree.Empty)
            .Under(content.Tree.RootOf(key?.Name ?? default).Path);

    private RegisterContent Replace(RegisterContent content, ReadOnlyMemory<byte> name, KeyEntry? old, KeyEntry? key)
    {
        if (key is null && MayBeWatched)
            content = RemovalMarks.With(content, name, old!.Version);
        bool wasListed = content.Keys.Contains(old!, ReferenceEqualityComparer.Instance);
        content = content with { Keys = content.Keys.Remove(old!, ReferenceEqualityComparer.Instance) };
        if (key is null && wasListed)
            return content;
        if (key is { IsChunked: false } && StaysListed(content, old, key))
            return content with { Keys = content.Keys.Add(key) };
        return content with { Tree = content.Tree.With(name, key, Dot) };
    }

    private RegisterContent WithFence(RegisterContent content, ReadOnlyMemory<byte> name, long token, long goneAtMillis)
    {
        KeyUpload record = content.Tree.UploadOf(name) ?? KeyUpload.None;
        long end = Math.Clamp(goneAtMillis + FenceMillis, record.RemovedIn > 0 ? record.EndMillis : 0, ValueContent.LastMillis);
        return content with { Tree = content.Tree.WithUpload(name, record with { FencingToken = token, EndMillis = end }, Dot) };
    }

    private RegisterContent WithRemoval(RegisterContent content, ReadOnlyMemory<byte> name, long endMillis)
    {
        KeyUpload record = content.Tree.UploadOf(name) ?? KeyUpload.None;
        long end = Math.Clamp(endMillis, record.EndMillis, ValueContent.LastMillis);
        return content with { Tree = content.Tree.WithUpload(name, record with { RemovedIn = Dot.Counter, EndMillis = end }, Dot) };
    }

    // A value whose expiry has changed moves too, so that the next such change does not write it again. A transaction's key has no name.
    private static bool StaysListed(RegisterContent others, KeyEntry? old, KeyEntry key) => key.Name.IsEmpty
        || (key.Structure is null && !others.Tree.HasKeys && (others.Bytes + key.Value.Payload.Length <= ListedBytesMax
            || (others.Keys.All(static other => other.Name.IsEmpty) && !key.Value.Payload.Equals(old?.Value.Payload ?? default))));

    // Only commands edit. A value that keeps its bytes keeps its form.
    private bool IsEdit(KeyEntry old, ReadOnlyMemory<byte> payload) => payload.Equals(old.Value.Payload)
        ? old.IsChunked
        : payload.Length > 2 * KeyTree.ChunkBytes && call.Operation is not null
            && PayloadEdit.TryFind(old.Value.Payload, payload, int.MaxValue, out _);

    // A hash without fields is no key of Redis, so no client would ever delete it.
    private bool IsEmptyHash(DotView root) => RedisDatabases.Contains(call.Request.Bucket) && CommandView.IsEmpty(root);

    private RegisterContent ExpireUpload(RegisterContent content, ReadOnlyMemory<byte> name) =>
        content.Tree.UploadOf(name)?.EndMillis <= TrustedMillis
            ? content with { Tree = content.Tree.WithUpload(name, null, Dot) }
            : content;

    private RegisterContent Expire(RegisterContent content, KeyEntry key)
    {
        if (!key.Value.IsVisibleAt(TrustedMillis))
            return Store(content, new StrongStep(StepKind.Delete, key.Name), value: null);
        if (key.Structure is { } root && root.Summary.HasExpiryBy(TrustedMillis))
            return Keep(StructuredValue.VisibleOf(root, TrustedMillis));
        if (key.Value.ContentType != ContentTypes.Structured || key.Value.Payload.Span.IndexOf("\"$expires\""u8) < 0
            || Parse(content, key) is not { Refusal: null } parsed)
            return content;
        DotView left = new DotView(parsed.Set.Entries).Under(content.Tree.RootOf(key.Name).Path);
        return left.Exists && ValueReader.Read(left).Length == key.Value.Payload.Length ? content : Keep(left);

        RegisterContent Keep(DotView rest) => rest.Exists && !IsEmptyHash(rest)
            ? Store(content, new StrongStep(StepKind.Put, key.Name), rest, key.Value.WrittenAtMillis)
            : Store(content, new StrongStep(StepKind.Delete, key.Name), value: null);
    }

    private RegisterContent Store(RegisterContent content, StrongStep step, DotView root, long writtenAtMillis) =>
        Store(content, step, new ValueContent(default, ContentTypes.Structured, writtenAtMillis, Slots.ExpiryOf(root)), root);

    // JSON that cannot become entries now stays listed.
    private RegisterContent MoveToTree(RegisterContent content, KeyEntry key)
    {
        KeyEntry moved = key.Value.ContentType == ContentTypes.Structured ? key with { Structure = StructureOf(content, key) } : key;
        return key.Name.IsEmpty || moved.Structure is { Exists: false } ? content : content with
        {
            Keys = content.Keys.Remove(key, ReferenceEqualityComparer.Instance),
            Tree = content.Tree.With(key.Name, moved, Dot),
        };
    }

    private WriteEffect Parse(RegisterContent content, KeyEntry listed)
    {
        var empty = new SiblingSet(ScratchSeen, [], content.Tree.Entries);
        WriteEffect parsed = WriteOf(content.Tree.RootOf(listed.Name), listed.Value).ApplyTo(empty);
        return parsed with { Set = new SiblingSet(ScratchSeen, [], parsed.Set.Entries) };
    }

    private StructuredWrite WriteOf(DotView root, ValueContent value) =>
        new(value, ScratchSeen, ReplacesAll: false, Dot, call.NowMillis)
        {
            RootPath = root.Path,
            IsClockAhead = call.IsClockAhead,
            HasOneValue = true,
            IndexesIncrements = false,
            IdBytesMax = valueBytesMax / 2,
            KeepsRedisTypes = RedisDatabases.Contains(call.Request.Bucket),
            DefaultExpiryMillis = call.DefaultExpiryMillis,
            UpdatedBytesMax = valueBytesMax,
            WrittenBytesMax = StoredBytesMax,
            DenseBytesMax = call.Work.DenseBytesMax,
        };
}
