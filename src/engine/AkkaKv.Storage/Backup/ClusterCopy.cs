using AkkaKv.Api;
using AkkaKv.Core.Backups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;

namespace AkkaKv.Storage.Backup;

/// <summary>The copies of all nodes of a cluster, read as one store: a key's values are the merge of all its replicas and hints.</summary>
/// <remarks>For one thread at a time.</remarks>
/// <param name="keys">The keys of all encrypted copies.</param>
public sealed class ClusterCopy(KeyRing? keys = null) : IDisposable
{
    private readonly List<StoreCopy> _nodes = [];
    private readonly CopiedLogs _logs = new();

    // The newest of the copies with logs; null without logs.
    private RingSnapshot? _ring;
    private LoggedCopy? _logged;

    // The keys of a register are read one after the other.
    private (StoreKey Key, RegisterContent Content)? _register;
    private SettledCopy? _settled;

    /// <inheritdoc cref="SettledCopy.IsInstant"/>
    public bool IsInstant { get; init; } = true;

    /// <summary>The generations and settings of the buckets.</summary>
    /// <remarks>The newest of all copies. A node that was away still has the keys of buckets that were emptied.</remarks>
    public BucketCatalog Buckets { get; private set; } = BucketCatalog.Empty;

    private LoggedCopy? Logged => _logs.IsEmpty ? null : _logged ??= ReadLogs();

    /// <summary>Adds the copy of a node, and verifies every checksum in it. The directory is not changed.</summary>
    /// <exception cref="StoreOpenException">The copy is damaged, or has a newer format.</exception>
    /// <exception cref="IOException">The copy cannot be read, or one of its keys is missing.</exception>
    public void Add(IStoreDisk disk)
    {
        _nodes.Add(new StoreCopy(disk, keys));
        (_settled, _logged) = (null, null);
        Decoded(() =>
        {
            _logs.Add(_nodes[^1].LogKeys, _nodes[^1].ReadLog);
            return _logs;
        });
        if (!_logs.IsEmpty && StoredNumbers.RingOf(_nodes[^1].FactOf) is { } ring && !(_ring?.Epoch >= ring.Epoch))
            _ring = ring;
        if (StoredNumbers.BucketsOf(_nodes[^1].FactOf) is var known && known.Epoch > Buckets.Epoch)
            Buckets = known;
    }

    /// <summary>Every key once, including deleted ones. The same copies give the same order.</summary>
    /// <exception cref="IOException">A record cannot be read.</exception>
    public IEnumerable<(string Bucket, ReadOnlyMemory<byte> Name)> Keys() => StoredKeys(onlyStrong: false)
        .Where(key => !key.IsDecision && Buckets.IsCurrent(key))
        .SelectMany(key => key.IsStrong ? RegisterOf(key).Names.Select(name => (key.Bucket, name)) : [(key.Bucket, key.Name)]);

    /// <summary>The strong keys that still refuse writes with a lower fencing token after their deletion or their expiry.</summary>
    /// <exception cref="IOException">A record cannot be read.</exception>
    public IEnumerable<(string Bucket, ReadOnlyMemory<byte> Name, long Token)> Fences() => StoredKeys(onlyStrong: true)
        .Where(key => key.IsStrong && !key.IsDecision && Buckets.IsCurrent(key))
        .SelectMany(key => RegisterOf(key).FencedNames.Select(name => (key.Bucket, name, RegisterOf(key).FencingTokenOf(name))));

    /// <summary>The merge of a key's replicas, hints and logged writes. Its intent is left to <see cref="SettledCopy"/>.</summary>
    /// <exception cref="IOException">A record cannot be read.</exception>
    public SiblingSet MergedOf(StoreKey key) => Logged is not { } logged ? StoredOf(key) : Decoded(() => logged.ObjectOf(key))
        ?? throw new IOException($"The backup lacks the value to which a logged change of {key} applies. Restore from another backup.");

    /// <inheritdoc cref="SettledCopy.DraftOf"/>
    /// <exception cref="IOException">No copy has it.</exception>
    public SiblingSet DraftOf(StoreKey key, ObjectHead draft) =>
        _nodes.Select(node => node.ReadDraft(key, draft)).FirstOrDefault(static set => set is not null)
        ?? throw new IOException($"The backup lacks the pages of a transaction on {key}. Restore from another backup.");

    /// <summary>The concurrent values of a key, including expired ones; none when it is deleted or absent.</summary>
    /// <exception cref="IOException">A record cannot be read.</exception>
    public IReadOnlyList<CopiedValue> ValuesOf(string bucket, ReadOnlySpan<byte> name)
    {
        StoreKey key = Buckets.Current(StoreKey.Holding(bucket, name));
        if (key.IsStrong)
            return RegisterOf(key).KeyOf(name.ToArray()) is { } entry ? [CopyOf(entry) with { Token = entry.FencingToken }] : [];
        SiblingSet merged = Settle(key, static (copy, key) => copy.ObjectOf(key));
        var copies = new List<CopiedValue>(merged.Plain.Length);
        foreach (VersionedValue value in merged.Plain)
        {
            if (!value.Content.IsTombstone)
                copies.Add(CopyOf(Layers.Ranked(merged, value.Content)));
        }

        if (CopiedSets.StructureOf(merged) is (var structure, var readPart))
            copies.Add(CopyOf(Layers.Ranked(merged, structure)) with { ReadPart = readPart });
        return copies;
    }

    /// <summary>The highest round of a register, bound of a counter, and timestamp of a Snowflake id; 0 for none.</summary>
    public NumberFloors HighestNumbers() => _nodes
        .SelectMany(static node => node.Entries.Where(static entry => entry.IsStrong)
            .Select(node.KeyOf).Select(key => StoredNumbers.OfStrongKey(key, node.Read(key)))
            .Append(StoredNumbers.OfFacts(node.FactOf)))
        .Concat(LoggedKeys(onlyStrong: true).Select(key => StoredNumbers.OfStrongKey(key, MergedOf(key))))
        .Aggregate(_logs.Floors, static (all, one) => all.Merge(one));

    public void Dispose() => _nodes.ForEach(static node => node.Dispose());

    private IEnumerable<StoreKey> StoredKeys(bool onlyStrong)
    {
        KeyPrint? last = null;
        foreach ((CopyEntry entry, int node) in CopyIndex.Merge(
            _nodes.Select((copy, node) => copy.Entries.Where(one => one.IsStrong || !onlyStrong).Select(one => (Entry: one, Node: node))),
            static (left, right) => KeyPrint.Compare(left.Entry.Key, right.Entry.Key) is not 0 and var by ? by : left.Node - right.Node))
        {
            if (entry.Key != last)
                yield return _nodes[node].KeyOf(entry);
            last = entry.Key;
        }

        foreach (StoreKey key in LoggedKeys(onlyStrong))
        {
            var print = KeyPrint.Of(key.Span);
            if (_nodes.TrueForAll(node => (node.Find(print, CopyKind.Object) ?? node.Find(print, CopyKind.Hint)) is null))
                yield return key;
        }
    }

    private IEnumerable<StoreKey> LoggedKeys(bool onlyStrong) => Logged?.Keys.Where(key => key.IsStrong || !onlyStrong) ?? [];

    private SiblingSet StoredOf(StoreKey key) =>
        AgreedOf(key) ?? CopiedSets.Merge(_nodes.Select(node => node.Read(key)), [.. _nodes.Select(node => node.ReadHint(key))]);

    // Nearly all keys have equal copies and no hint, so they need one read and no merge. Encrypted copies have different digests.
    private SiblingSet? AgreedOf(StoreKey key)
    {
        (var print, ulong digest, ReadOnlyMemory<byte> first) = (KeyPrint.Of(key.Span), 0, default);
        foreach (StoreCopy node in _nodes)
        {
            if ((node.Find(print, CopyKind.Hint) ?? node.Find(print, CopyKind.Patch)) is not null)
                return null;
            if (node.Find(print, CopyKind.Object) is not { } entry)
                continue;
            if (first.IsEmpty)
                (first, digest) = (node.ContentOf(entry), entry.Digest);
            else if (entry.Digest != digest && !node.ContentOf(entry).Span.SequenceEqual(first.Span))
                return null;
        }

        return SiblingSetCodec.TryDecode(first, out SiblingSet set) ? set : null;
    }

    private RegisterContent RegisterOf(StoreKey key)
    {
        if (_register is not { } last || !key.Equals(last.Key))
            _register = last = (key, Settle(key, static (copy, key) => copy.RegisterOf(key)));
        return last.Content;
    }

    private T Settle<T>(StoreKey key, Func<SettledCopy, StoreKey, T> read) =>
        Decoded(() => read(_settled ??= new SettledCopy(MergedOf, Buckets) { DraftOf = DraftOf, IsInstant = IsInstant }, key));

    private LoggedCopy ReadLogs() => Decoded(() => new LoggedCopy(
        _logs,
        _ring ?? throw new IOException("The backup has replicated logs, but no configuration. Restore from another backup."),
        StoredOf,
        key => _nodes.Select(node => node.Read(key)),
        IsInstant));

    private static T Decoded<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (FormatException unknown)
        {
            throw new IOException($"A newer release wrote {unknown.Message}. Restore the backup with that release.", unknown);
        }
    }

    private static CopiedValue CopyOf(KeyEntry entry) =>
        entry.StructureBytes > CopiedSets.WholeBytesMax ? CopyOf(entry.Value) with { ReadPart = entry.ReadPart } : CopyOf(entry.Render());

    private static CopiedValue CopyOf(ValueContent content) => new(content.Payload, content.ContentType, content.ExpiryTime())
    {
        WrittenAt = DateTimeOffset.FromUnixTimeMilliseconds(content.WrittenAtMillis),
    };
}

/// <summary>A value in a backup.</summary>
/// <param name="ContentType">Null when the writer named none.</param>
/// <param name="ExpiresAt">Null for never.</param>
public sealed record CopiedValue(ReadOnlyMemory<byte> Value, string? ContentType, DateTimeOffset? ExpiresAt)
{
    /// <summary>When the value was written, by the cluster's time.</summary>
    public DateTimeOffset? WrittenAt { get; init; }

    /// <summary>The largest fencing token with which a strong key was written; 0 for none.</summary>
    public long Token { get; init; }

    /// <summary>Reads a structured value that is too large for <see cref="Value"/>; else null. For one thread at a time.</summary>
    public Func<PartQuery, KvResult<ValuePart>>? ReadPart { get; init; }
}
