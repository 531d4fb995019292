using System.Numerics;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Coordination;

/// <summary>The answer of a partition's owners to an <see cref="IndexQuery"/>.</summary>
/// <param name="Keys">In the order of the view. Each has a value on all owners, or is unsure: then a quorum read decides.</param>
public sealed record Listing(IReadOnlyList<IndexedKey> Keys)
{
    /// <summary>Where a listing by hash continues, and where the next partition begins for the other views; null at the end.</summary>
    public ulong? NextHash { get; init; }

    /// <summary>By name: the last name that the answer covers; null when it covers all.</summary>
    public byte[]? LastName { get; init; }

    /// <summary>The sums on which the owners agree. <see cref="Keys"/> has all unsure keys of these buckets.</summary>
    public IReadOnlyList<BucketSum> Buckets { get; init; } = [];

    /// <summary>The buckets that must be counted key by key.</summary>
    public IReadOnlyList<string> Disputed { get; init; } = [];

    /// <summary>It is no answer, because an owner has sent a plain scan or has too many buckets. A listing by hash works.</summary>
    public bool IsUnavailable { get; init; }

    /// <summary>Joins the listings by name of all partitions. It ends where the shortest one does, so it has no gap.</summary>
    public static Listing Join(IReadOnlyList<Listing> partitions, IndexQuery query)
    {
        byte[]? last = partitions.Select(static one => one.LastName)
            .Min(Comparer<byte[]?>.Create((left, right) => query.Compare(left, right)));
        List<IndexedKey> keys = [.. partitions.SelectMany(static one => one.Keys)];
        keys.RemoveAll(one => last is not null && query.Compare(one.Key.Name.Span, last) > 0);
        keys.Sort((left, right) => query.Compare(left.Key.Name.Span, right.Key.Name.Span));
        return new Listing(keys) { LastName = last, IsUnavailable = partitions.Any(static one => one.IsUnavailable) };
    }
}

/// <summary>The reply to a scan with a query.</summary>
public sealed record ListingResponse(KvResult<Listing> Result) : Message;

/// <summary>Compares the answers of a partition's owners. Sends no messages. See ADR 95.</summary>
/// <remarks>
/// Owners with the same version of a key hold the same object, so a read of them would find what their indexes say. A key that no owner
/// lists is deleted or absent on all of them, and so is their merge. All other keys are unsure.
/// </remarks>
/// <param name="parts">By rank; null for an owner without an answer.</param>
/// <param name="ownersOf">The N of a stored bucket; 0 for a retired one. Further owners do not count.</param>
internal sealed class ListingTally(IndexPart?[] parts, Func<string, int> ownersOf)
{
    private IEnumerable<IndexPart> Cut => parts.OfType<IndexPart>().Where(static part => part.HasMore);

    // Owners list ranges of different lengths. The answer ends where the shortest one does, so every owner has covered all of it.
    public Listing ByHash(ulong firstHash, ulong lastHash)
    {
        ulong last = Cut.Select(static part => part.LastHash).Append(lastHash).Min();
        return new Listing(Compare(key => key.Hash >= firstHash && key.Hash <= last, StoreKey.CompareByHash))
        {
            NextHash = last == ulong.MaxValue ? null : last + 1,
        };
    }

    public Listing ByName(IndexQuery query)
    {
        StoreKey? last = Cut.Select(static part => part.Keys[^1].Key).Min(Comparer<StoreKey>.Create(CompareByName));
        return new Listing(Compare(key => last is null || CompareByName(key, last) <= 0, CompareByName))
        {
            LastName = last?.Name.ToArray(),
        };

        int CompareByName(StoreKey left, StoreKey right) => query.Compare(left.Bytes.Span, right.Bytes.Span);
    }

    public Listing Sums()
    {
        if (Cut.Any())
            return new Listing([]) { IsUnavailable = true };
        (List<IndexedKey> unsure, List<BucketSum> agreed, List<string> disputed) = ([], [], []);
        var claims = parts.SelectMany(static (part, rank) => (part?.Buckets ?? []).Select(one => (one.Bucket, one.Sum, Rank: rank)));
        foreach (var same in claims.Where(one => one.Rank < ownersOf(one.Bucket)).GroupBy(static one => one.Bucket, StringComparer.Ordinal))
        {
            (string bucket, KeySum sum, int rank) = same.First();
            IndexedKey[] keys = [.. parts[rank]!.Keys.Where(one => one.Key.IsIn(bucket))];
            if (keys.Length == sum.Unsure && same.Count(one => one.Sum with { Bytes = sum.Bytes } == sum) >= NeededFor(bucket))
            {
                agreed.Add(new BucketSum(StoreKey.BucketOf(bucket), sum));
                unsure.AddRange(keys);
            }
            else
            {
                disputed.Add(StoreKey.BucketOf(bucket));
            }
        }

        return new Listing(unsure) { Buckets = agreed, Disputed = disputed };
    }

    // All that have answered. The value of a register counts only when a majority has it.
    private int NeededFor(string bucket)
    {
        int owners = Math.Min(ownersOf(bucket), parts.Length);
        return Math.Max(parts.Take(owners).Count(static part => part is not null), StrongNames.IsStrong(bucket) ? (owners / 2) + 1 : 0);
    }

    // By key, and then by rank. Owners mostly list the same keys in this order, so that taking them in turn needs no sort.
    private List<Claim> ClaimsOf(List<Answer> answers, Func<StoreKey, bool> isCovered, Comparison<StoreKey> order)
    {
        int longest = parts.Max(static part => part?.Keys.Count) ?? 0;
        (List<Claim> claims, bool isSorted) = (new(longest * answers.Count), true);
        for (int at = 0; at < longest; at++)
        {
            foreach ((IReadOnlyList<IndexedKey> keys, uint ranks) in answers)
            {
                if (at >= keys.Count || new Claim(keys[at], ranks) is var claim && !isCovered(claim.Key.Key))
                    continue;
                isSorted = isSorted && (claims.Count == 0 || Order(claims[^1], claim) < 0);
                claims.Add(claim);
            }
        }

        if (!isSorted)
            claims.Sort(Order);
        return claims;

        int Order(Claim left, Claim right) => order(left.Key.Key, right.Key.Key) is not 0 and var sign ? sign
            : BitOperations.TrailingZeroCount(left.Ranks) - BitOperations.TrailingZeroCount(right.Ranks);
    }

    // Owners that have confirmed an answer share it.
    private List<Answer> DistinctAnswers()
    {
        List<Answer> answers = [];
        for (int rank = 0; rank < parts.Length; rank++)
        {
            if (parts[rank] is not { Keys: var keys })
                continue;
            if (answers.FindIndex(one => ReferenceEquals(one.Keys, keys)) is >= 0 and var same)
                answers[same] = new(keys, answers[same].Ranks | (1u << rank));
            else
                answers.Add(new(keys, 1u << rank));
        }

        return answers;
    }

    // Usually all owners have confirmed one answer, from which the comparison would remove nothing.
    private bool IsAgreed(Answer answer, Func<StoreKey, bool> isCovered, Comparison<StoreKey> order)
    {
        (string bucket, StoreKey? before) = (answer.Keys is [var first, ..] ? first.Key.StoredBucket : "", null);
        for (int at = 0; at < answer.Keys.Count; at++)
        {
            (StoreKey key, Presence presence, _, _, _) = answer.Keys[at];
            if (presence == Presence.Hidden || !key.IsIn(bucket) || !isCovered(key) || (before is not null && order(before, key) >= 0))
                return false;
            before = key;
        }

        return before is null || BitOperations.PopCount(answer.Ranks & RanksOf(bucket)) >= Math.Max(1, NeededFor(bucket));
    }

    private uint RanksOf(string bucket) => (uint)((1L << Math.Min(ownersOf(bucket), parts.Length)) - 1);

    private IReadOnlyList<IndexedKey> Compare(Func<StoreKey, bool> isCovered, Comparison<StoreKey> order)
    {
        List<Answer> answers = DistinctAnswers();
        if (answers is [var only] && IsAgreed(only, isCovered, order))
            return only.Keys;
        List<Claim> claims = ClaimsOf(answers, isCovered, order);
        (List<IndexedKey> keys, string bucket, uint owners, int needed) = (new(claims.Count), "", 0, 0);
        for (int at = 0; at < claims.Count;)
        {
            (IndexedKey first, int same) = (claims[at].Key, 0);
            if (!first.Key.IsIn(bucket))
            {
                bucket = first.Key.StoredBucket;
                (owners, needed) = (RanksOf(bucket), NeededFor(bucket));
            }

            for (; at < claims.Count && claims[at] is var (other, ranks) && other.Key.Equals(first.Key); at++)
            {
                same += (other.Presence, other.Version) == (first.Presence, first.Version) ? BitOperations.PopCount(ranks & owners) : 0;
                first = first.Bytes == 0 ? first with { Bytes = other.Bytes, Expires = other.Expires } : first;
            }

            if (same > 0 && (same < needed || first.Presence != Presence.Hidden))
                keys.Add(same < needed ? first with { Presence = Presence.Unsure } : first);
        }

        return keys;
    }

    /// <param name="Ranks">One bit for each owner that has given or confirmed it.</param>
    private readonly record struct Answer(IReadOnlyList<IndexedKey> Keys, uint Ranks);

    /// <param name="Ranks">One bit for each owner that lists the key in this state.</param>
    private readonly record struct Claim(IndexedKey Key, uint Ranks);
}
