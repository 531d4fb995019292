using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>The records of one partition that the database has acknowledged, in memory.</summary>
/// <param name="recovered">The records that a journal held.</param>
internal sealed class HintRecords(Dictionary<StoreKey, ReadOnlyMemory<byte>> recovered)
{
    private readonly Dictionary<StoreKey, ReadOnlyMemory<byte>> _records = recovered;

    public int Count => _records.Count;

    /// <summary>The bytes of all keys and records.</summary>
    public long Bytes { get; private set; } = recovered.Sum(static record => BytesOf(record.Key, record.Value));

    /// <summary>Every record, for a snapshot.</summary>
    public IReadOnlyCollection<HintEdit> All => [.. _records.Select(static record => new HintEdit(record.Key, record.Value))];

    public static long BytesOf(StoreKey key, ReadOnlyMemory<byte> record) => key.Bytes.Length + (long)record.Length;

    public bool Contains(StoreKey key) => _records.ContainsKey(key);

    /// <summary>The key's record; empty when there is none.</summary>
    public ReadOnlyMemory<byte> Of(StoreKey key) => _records.GetValueOrDefault(key);

    /// <summary>The keys of a range of hashes.</summary>
    public IReadOnlyList<StoreKey> KeysIn(ulong firstHash, ulong lastHash) =>
        [.. _records.Keys.Where(key => key.Hash >= firstHash && key.Hash <= lastHash)];

    /// <summary>Applies a change that the database has acknowledged.</summary>
    public void Apply(HintEdit edit)
    {
        if (_records.Remove(edit.Key, out ReadOnlyMemory<byte> before))
            Bytes -= BytesOf(edit.Key, before);
        if (edit.Object.IsEmpty)
            return;

        // A record from a peer is a view into the buffer of everything that arrived with it.
        bool isWhole = MemoryMarshal.TryGetArray(edit.Object, out ArraySegment<byte> segment) && segment.Array!.Length == segment.Count;
        ReadOnlyMemory<byte> own = isWhole ? edit.Object : edit.Object.ToArray();
        _records.Add(edit.Key, own);
        Bytes += BytesOf(edit.Key, own);
    }

    /// <summary>The changes by which the database gets the records that it has lost, and loses those that were removed.</summary>
    /// <param name="found">The contents of the database.</param>
    /// <param name="unknown">Keys whose state in the database is unknown; they are left out.</param>
    public (HintEdit[] Lost, HintEdit[] Returned) DifferenceFrom(
        Dictionary<StoreKey, ReadOnlyMemory<byte>> found, IReadOnlySet<StoreKey> unknown)
    {
        HintEdit[] lost =
        [
            .. _records.Where(record => !unknown.Contains(record.Key) && !IsEqual(found, record))
                .Select(static record => new HintEdit(record.Key, record.Value)),
        ];
        HintEdit[] returned =
        [
            .. found.Keys.Where(key => !unknown.Contains(key) && !Contains(key)).Select(static key => new HintEdit(key, default)),
        ];
        return (lost, returned);
    }

    private static bool IsEqual(Dictionary<StoreKey, ReadOnlyMemory<byte>> found, KeyValuePair<StoreKey, ReadOnlyMemory<byte>> record) =>
        found.TryGetValue(record.Key, out ReadOnlyMemory<byte> there) && there.Span.SequenceEqual(record.Value.Span);
}
