using System.Runtime.InteropServices;
using AkkaKv.Api;

namespace AkkaKv.Core.Kernel;

/// <summary>What a query takes from the index. The numbers travel between nodes.</summary>
public enum IndexView : byte
{
    /// <summary>The keys with the next hashes.</summary>
    ByHash = 0,

    /// <summary>The first keys in the order of their bytes.</summary>
    ByName = 1,

    /// <summary>The sum of each bucket, and some of the keys that are <see cref="Presence.Unsure"/>.</summary>
    Sums = 2,
}

/// <summary>A question to the index of one partition. Deleted keys are left out.</summary>
/// <param name="Limit">
/// The most keys of the answer; a long name counts as several. Only keys whose hashes begin with the same 32 bits exceed it.
/// </param>
public sealed record IndexQuery(IndexView View, int Limit)
{
    /// <summary>The buckets of one answer.</summary>
    public const int BucketsMax = 10_000;

    /// <summary>One byte more than a name, for the bound that follows the longest one.</summary>
    public const int BoundBytesMax = EntryKey.StoredNameBytesMax + 1;

    /// <summary>The first name of the range. Only a query of one bucket has a range.</summary>
    public ReadOnlyMemory<byte> From { get; init; }

    /// <summary>The first name after the range; empty for none.</summary>
    public ReadOnlyMemory<byte> Before { get; init; }

    /// <summary>The time by which values have expired, in Unix milliseconds. All owners use the coordinator's.</summary>
    public long NowMillis { get; init; }

    /// <summary>Every record with an entry in memory counts, also a deleted or an unexamined one.</summary>
    public bool WithDeleted { get; init; }

    /// <summary>By name: the last keys, and the last one first.</summary>
    public bool Descending { get; init; }

    /// <summary>By name: the answer may leave out the registers that are <see cref="IndexState.IsGrouped"/>.</summary>
    public bool WithoutGrouped { get; init; }

    /// <summary>By hash: another owner's answer. An index that has the same keys may confirm it instead of listing them.</summary>
    public KnownKeys? Known { get; init; }

    /// <summary>Compares two names, or two keys of one bucket, in the order of the answer.</summary>
    public int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right) =>
        Descending ? right.SequenceCompareTo(left) : left.SequenceCompareTo(right);

    /// <summary>The same range for names of at most this length. No such name is as long as a bound that is cut.</summary>
    public IndexQuery WithBoundsOf(int nameBytesMax) =>
        this with { From = From[..Math.Min(From.Length, nameBytesMax + 1)], Before = Before[..Math.Min(Before.Length, nameBytesMax + 1)] };

    public bool Includes(ReadOnlySpan<byte> name) =>
        name.SequenceCompareTo(From.Span) >= 0 && (Before.IsEmpty || name.SequenceCompareTo(Before.Span) < 0);
}

/// <summary>Represents the keys of an answer by hash, with their versions.</summary>
/// <param name="LastHash">The last hash that the answer covers.</param>
/// <param name="Digest">The <see cref="KeySum.Digest"/> of its keys.</param>
public sealed record KnownKeys(ulong LastHash, ulong Digest)
{
    /// <param name="lastOfPartition">The last hash of the answer's partition.</param>
    public static KnownKeys Of(IndexPart answer, ulong lastOfPartition)
    {
        KeySum sum = default;
        foreach (IndexedKey one in answer.Keys)
            sum = sum.Plus(KeySum.Of((uint)(one.Key.Hash >> 32), new IndexState(one.Presence, one.Version, 0), one.Bytes));
        return new KnownKeys(answer.HasMore ? answer.LastHash : lastOfPartition, sum.Digest);
    }
}

/// <summary>A key as the index knows it at the time of a query.</summary>
/// <param name="Bytes">The size of its record and its pages.</param>
public readonly record struct IndexedKey(StoreKey Key, Presence Presence, ulong Version, long Bytes, bool Expires)
{
    public bool HasValue => Presence is Presence.Plain or Presence.Structured;
}

/// <summary>The sum over some keys of an index. Sums can be added and subtracted.</summary>
/// <param name="Keys">The keys that have a value.</param>
/// <param name="Expiring">Those of them that have an expiry.</param>
/// <param name="Unsure">The keys that are unsure or unexamined.</param>
/// <param name="Listed">All keys that are not deleted.</param>
/// <param name="Bytes">The size of the keys that have a value. It may differ between replicas with the same keys.</param>
/// <param name="Digest">Equal on replicas whose listed keys have the same versions.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct KeySum(int Keys, int Expiring, int Unsure, int Listed, long Bytes, ulong Digest)
{
    /// <summary>The sum of one key.</summary>
    /// <param name="hashTop">The upper 32 bits of its hash.</param>
    public static KeySum Of(uint hashTop, in IndexState state, long recordBytes)
    {
        // The versions of two keys may be equal, so each is mixed with its key. The factor is 2^64 divided by the golden ratio.
        ulong high = Math.BigMul(state.Version ^ (((ulong)hashTop << 32) | (byte)state.Presence), 0x9E3779B97F4A7C15, out ulong low);
        return state.Presence switch
        {
            Presence.Deleted => default,
            Presence.Plain or Presence.Structured =>
                new(1, state.ExpiresAtMillis == 0 ? 0 : 1, 0, 1, recordBytes + state.PageBytes, high ^ low),
            _ => new(0, 0, state.Presence == Presence.Hidden ? 0 : 1, 1, 0, high ^ low),
        };
    }

    /// <param name="times">1 adds the other sum, and −1 subtracts it.</param>
    public KeySum Plus(in KeySum other, int times = 1) => new(
        Keys + (times * other.Keys),
        Expiring + (times * other.Expiring),
        Unsure + (times * other.Unsure),
        Listed + (times * other.Listed),
        Bytes + (times * other.Bytes),
        unchecked(Digest + ((ulong)times * other.Digest)));
}

/// <param name="Bucket">Its name as the keys have it.</param>
public readonly record struct BucketSum(string Bucket, KeySum Sum);

/// <summary>The answer of one index to an <see cref="IndexQuery"/>.</summary>
/// <param name="HasMore">The partition may have further keys or buckets after the last one.</param>
public sealed record IndexPart(IReadOnlyList<IndexedKey> Keys, bool HasMore)
{
    public IReadOnlyList<BucketSum> Buckets { get; init; } = [];

    /// <summary>For <see cref="IndexView.ByHash"/> with further keys: the last hash that the answer covers.</summary>
    public ulong LastHash { get; init; }

    /// <summary>It is no answer yet: its keys must be examined, and the query repeated.</summary>
    public bool IsUnexamined { get; init; }

    /// <summary>It has no keys, because they are those of <see cref="IndexQuery.Known"/>.</summary>
    public bool IsKnown { get; init; }
}

/// <summary>Describes an object that was <see cref="Presence.Unexamined"/>. The store ignores it if a write has come first.</summary>
public sealed record StoreKeyDescribed(StoreKey Key, IndexState State) : Message;
