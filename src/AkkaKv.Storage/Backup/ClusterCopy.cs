using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Inspection;

namespace AkkaKv.Storage.Backup;

/// <summary>The copies of all nodes of a cluster, read as one store: a key's values are the merge of all its replicas and hints.</summary>
/// <param name="keys">The keys of all encrypted copies.</param>
public sealed class ClusterCopy(KeyRing? keys = null) : IDisposable
{
    private readonly List<StoreCopy> _nodes = [];

    // The newest of all copies. A node that was away still has the keys of buckets that were emptied.
    private BucketCatalog _buckets = BucketCatalog.Empty;

    /// <summary>The buckets that have agreed settings.</summary>
    public IEnumerable<(string Bucket, int? R, int? W, bool? LastWriteWins, TimeSpan? DefaultTtl)> Settings => _buckets.Settings;

    private List<(StoreCopy Node, StoreSpace Space)> Sources { get; } = [];

    /// <summary>Adds the copy of a node, and verifies every checksum in it. The directory is not changed.</summary>
    /// <exception cref="StoreOpenException">The copy is damaged, or has a newer format.</exception>
    /// <exception cref="IOException">The copy cannot be read, or one of its keys is missing.</exception>
    public void Add(string directory) => Add(new ReadOnlyDisk(directory));

    /// <inheritdoc cref="Add(string)"/>
    public void Add(IStoreDisk disk)
    {
        _nodes.Add(new StoreCopy(disk, keys));
        Sources.AddRange((_nodes[^1], StoreSpace.Objects), (_nodes[^1], StoreSpace.Hints));
        if (StoredNumbers.BucketsOf(_nodes[^1].FactOf) is var known && known.Epoch > _buckets.Epoch)
            _buckets = known;
    }

    public bool HasBucket(string bucket) => Sources.Exists(source => source.Node.Keys(source.Space).Any(key => key.Bucket == bucket));

    /// <summary>Every key once, including deleted ones. The same copies give the same order.</summary>
    public IEnumerable<(string Bucket, ReadOnlyMemory<byte> Name)> Keys() => Sources.SelectMany((source, earlier) =>
        source.Node.Keys(source.Space)
            .Where(key => !key.IsDecision && _buckets.IsCurrent(key) && !IsInFirst(earlier, key))
            .SelectMany(key => key.IsStrong ? RegisterOf(key).Names.Select(name => (key.Bucket, name)) : [(key.Bucket, key.Name)]));

    /// <summary>The concurrent values of a key, including expired ones; none when it is deleted or absent.</summary>
    /// <exception cref="IOException">A record cannot be read.</exception>
    public IReadOnlyList<CopiedValue> ValuesOf(string bucket, ReadOnlySpan<byte> name)
    {
        StoreKey key = _buckets.Current(StoreKey.Holding(bucket, name));
        if (key.IsStrong)
            return RegisterOf(key).KeyOf(name.ToArray()) is { } entry ? [CopyOf(entry) with { Token = entry.FencingToken }] : [];
        SiblingSet merged = MergedOf(key);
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
    public (long Round, long Counter, long Millis) HighestNumbers()
    {
        NumberFloors highest = _nodes.SelectMany(static node => node.Keys(StoreSpace.Objects).Where(static key => key.IsStrong)
                .Select(key => StoredNumbers.OfStrongKey(key, node.Read(key)))
                .Append(StoredNumbers.OfFacts(node.FactOf)))
            .Aggregate(NumberFloors.None, static (all, one) => all.Merge(one));
        return ((long)highest.Round, highest.Counter, highest.Millis);
    }

    public void Dispose() => _nodes.ForEach(static node => node.Dispose());

    private bool IsInFirst(int sources, StoreKey key)
    {
        while (sources-- > 0)
        {
            if (Sources[sources].Node.Has(key, Sources[sources].Space))
                return true;
        }

        return false;
    }

    // Nearly all keys have equal copies and no hint, so they need no merge.
    private SiblingSet? AgreedOf(StoreKey key)
    {
        ReadOnlyMemory<byte> first = default;
        foreach (StoreCopy node in _nodes)
        {
            ReadOnlyMemory<byte> stored = node.BytesOf(key, StoreSpace.Objects);
            first = first.IsEmpty ? stored : first;
            if (node.Has(key, StoreSpace.Hints) || !(stored.IsEmpty || stored.Span.SequenceEqual(first.Span)))
                return null;
        }

        return SiblingSetCodec.TryDecode(first, out SiblingSet set) ? set : null;
    }

    private SiblingSet MergedOf(StoreKey key) =>
        AgreedOf(key) ?? CopiedSets.Merge(_nodes.Select(node => node.Read(key)), [.. _nodes.Select(node => node.ReadHint(key))]);

    private RegisterContent RegisterOf(StoreKey key) => RegisterState.Of(MergedOf(key)).Decode()
        ?? throw new IOException($"A newer release wrote {key}. Restore the backup with that release.");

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
    /// <summary>By the clock of the node that made the write.</summary>
    public DateTimeOffset? WrittenAt { get; init; }

    /// <summary>The largest fencing token with which a strong key was written; 0 for none.</summary>
    public long Token { get; init; }

    /// <summary>Reads a structured value that is too large for <see cref="Value"/>; else null. For one thread at a time.</summary>
    public Func<PartQuery, KvResult<ValuePart>>? ReadPart { get; init; }
}
