using System.Buffers.Text;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Buckets;

/// <summary>The keys of <see cref="IBucket{T}.GetRangeAsync"/>. They sort by their UTF-8 bytes; see <see cref="NumberKey"/>.</summary>
public sealed record KeyRange
{
    /// <summary>The text with which the keys begin; empty for all keys.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>Only this key and the larger ones, in either direction; null for no bound.</summary>
    public string? From { get; init; }

    /// <summary>Only the keys that are smaller than this one, in either direction; null for no bound.</summary>
    public string? Before { get; init; }

    /// <summary>Begins with the largest key.</summary>
    public bool Descending { get; init; }

    /// <summary>The entries of a full page, 1 to <see cref="KeyQuery.LimitMax"/>.</summary>
    public int Limit { get; init; } = 100;

    /// <summary>Null at first, then the <see cref="RangePage{T}.Continuation"/> of the last page. It does not expire.</summary>
    public string? Continuation { get; init; }

    private char Direction => Descending ? 'd' : 'a';

    /// <returns>Null for a range that no key can be in.</returns>
    internal KeyQuery? QueryOf(string bucket)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(Limit, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(Limit, KeyQuery.LimitMax);
        var query = new KeyQuery(bucket)
        {
            Prefix = StrictText.Encode(Prefix),
            From = StrictText.Encode(From ?? ""),
            Before = StrictText.Encode(Before ?? ""),
            Sorted = true,
            Descending = Descending,
        };
        return Before is "" ? null : Continuation is null ? query : Continue(query, Continuation);
    }

    /// <summary>The rest of the range, after a page.</summary>
    internal string ContinuationOf(KeyQuery rest) => Direction + Base64Url.EncodeToString((Descending ? rest.Before : rest.From).Span);

    // A continuation may come from a program's own clients, so it only narrows the range.
    private KeyQuery Continue(KeyQuery query, string continuation)
    {
        if (!continuation.StartsWith(Direction) || !Base64Url.IsValid(continuation.AsSpan(1), out int size) || size == 0)
            throw new ArgumentException("The Continuation must be that of a page with the same direction.", nameof(continuation));
        byte[] bound = Base64Url.DecodeFromChars(continuation.AsSpan(1));
        bool narrows = Descending
            ? query.Before.IsEmpty || query.Before.Span.SequenceCompareTo(bound) > 0
            : query.From.Span.SequenceCompareTo(bound) < 0;
        return !narrows ? query : Descending ? query with { Before = bound } : query with { From = bound };
    }
}

/// <summary>The next entries of a range.</summary>
/// <param name="Entries">In the range's order, each with a value. Fewer than its limit only at the end.</param>
/// <param name="Continuation">Leads to the next page, which may be empty; null at the end. It is safe in a URL.</param>
public sealed record RangePage<T>(IReadOnlyList<Entry<T>> Entries, string? Continuation);
