using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Listings;

/// <summary>Asks the owners of the partition with a hash.</summary>
/// <param name="bucket">Null for all buckets.</param>
internal delegate Task<KvResult<Listing>> AskIndex(string? bucket, ulong hash, IndexQuery query, CancellationToken cancellation);

/// <summary>What listings need of their node.</summary>
internal sealed record ListingSource(AskIndex Ask, int Partitions, IAkkaKvClient Store, RequestGate Gate, TimeProvider Clock);

/// <summary>The calls to the owners' indexes for one page or count, in its turn among the node's listings.</summary>
/// <remarks>Within <see cref="RunAsync"/> a failure is an <see cref="AkkaKvException"/>.</remarks>
internal sealed class IndexCalls(ListingSource source, KeyQuery query, CancellationToken cancellation)
{
    /// <summary>A page asks no index after this time. Its reads have as long again, so that a slow answer is not wasted.</summary>
    public static readonly TimeSpan PageTime = TimeSpan.FromMilliseconds(500);

    private static readonly byte[] TagStart = "{"u8.ToArray();

    private IndexQuery _range = RangeOf(query);
    private long _began;

    public ListingSource Source => source;

    public KeyQuery Query => query;

    public CancellationToken Cancellation => cancellation;

    /// <summary>The calls that may be under way at once. All pages together have at most as many as the other requests.</summary>
    public int Width => Math.Clamp(source.Gate.Limits.RequestsInFlightMax / ListingTurns.PagesAtOnce, 1, ListingTurns.CallsOfPage);

    /// <summary>The indexes know strong keys with a tag only by that tag, so their order and their ranges do not apply.</summary>
    public bool HasTags { get; private set; }

    /// <summary>The names of the query's range in its order. If it begins among the keys of a register, it includes that.</summary>
    public IndexQuery OrderedRange
    {
        get
        {
            IndexQuery range = RangeOf(query) with { Descending = query.Descending };
            ReadOnlySpan<byte> tag = StrongNames.IsStrong(query.Bucket) ? StrongNames.TagOf(range.From.Span) : default;
            return !tag.IsEmpty && range.From.Span.StartsWith(tag) ? range with { From = tag.ToArray() } : range;
        }
    }

    /// <summary>The registers that may have keys of the range. A prefix with a whole tag names one.</summary>
    public IndexQuery TagRange => RangeOf(new KeyQuery(query.Bucket) { Prefix = PrefixTag is [] ? TagStart : PrefixTag });

    private byte[] PrefixTag => StrongNames.TagOf(query.Prefix.Span).ToArray();

    public bool IsLate => IsLateSince(_began);

    public bool IsLateSince(long timestamp) => source.Clock.GetElapsedTime(timestamp) >= PageTime;

    public bool BeginsPartition(ulong hash) => FirstHashOf(PartitionOf(hash)) == hash;

    public async ValueTask<KvResult<T>> RunAsync<T>(Func<Task<T>> work)
        where T : class
    {
        if (await source.Gate.Listings.EnterAsync(cancellation) is { } refusal)
            return refusal;
        try
        {
            if (!query.Sorted && _range is not { From.IsEmpty: true, Before.IsEmpty: true })
                await FindTagsAsync();
            _began = source.Clock.GetTimestamp();
            return KvResult<T>.Success(await work());
        }
        catch (AkkaKvException failure)
        {
            return failure.Error;
        }
        finally
        {
            source.Gate.Listings.Leave();

            // The last read has ended on an event loop, which must not serialize the page.
            await Task.Yield();
        }
    }

    public Task<KvResult<Listing>> AskAsync(string? bucket, ulong hash, IndexView view, int limit) =>
        source.Ask(bucket, hash, _range with { View = view, Limit = Math.Min(limit, KeyQuery.LimitMax) }, cancellation);

    /// <summary>Asks up to so many partitions at once: that of the hash from there on, and those after it.</summary>
    public async Task<KvResult<Listing>[]> AskManyAsync(ulong hash, int partitions, Func<ulong, Task<KvResult<Listing>>> ask)
    {
        int first = PartitionOf(hash), count = Math.Min(Math.Min(partitions, Width), source.Partitions - first);
        var answers = await Task.WhenAll(Enumerable.Range(first, count).Select(one => ask(one == first ? hash : FirstHashOf(one))));

        // They have arrived on an event loop, where other requests would wait while thousands of keys are handled.
        await Task.Yield();
        return answers;
    }

    /// <summary>The first keys of all partitions by name.</summary>
    public async Task<Listing> FirstByNameAsync(IndexQuery range, int limitOfEach)
    {
        range = range with { View = IndexView.ByName, Limit = limitOfEach };
        List<Listing> answers = [];
        for (ulong? next = 0; next is { } from; next = answers[^1].NextHash)
        {
            var some = await AskManyAsync(from, Width, hash => source.Ask(query.Bucket, hash, range, cancellation));
            answers.AddRange(some.Select(static answer => answer.Value));
        }

        return Listing.Join(answers, range);
    }

    /// <summary>Widens the range of <see cref="AskAsync"/> to all registers with a tag, if the bucket has any.</summary>
    public async Task FindTagsAsync()
    {
        HasTags = StrongNames.IsStrong(query.Bucket) && (PrefixTag is not []
            || await FirstByNameAsync(TagRange, limitOfEach: 1) is not { Keys.Count: 0, LastName: null, IsUnavailable: false });
        _range = RangeOf(HasTags ? new KeyQuery(query.Bucket) { Prefix = PrefixTag } : query);
    }

    private static IndexQuery RangeOf(KeyQuery query)
    {
        byte[] end = query.Prefix.Span.TrimEnd(byte.MaxValue) is [.. var start, var last] ? [.. start, (byte)(last + 1)] : [];
        bool endsFirst = query.Before.IsEmpty || (end.Length > 0 && query.Before.Span.SequenceCompareTo(end) > 0);
        return new IndexQuery(IndexView.ByHash, query.Limit)
        {
            From = (query.From.Span.SequenceCompareTo(query.Prefix.Span) > 0 ? query.From : query.Prefix).ToArray(),
            Before = endsFirst ? end : query.Before.ToArray(),
        }.WithBoundsOf(EntryKey.StoredNameBytesMax);
    }

    private int PartitionOf(ulong hash) => new Token(hash).PartitionIn(source.Partitions);

    private ulong FirstHashOf(int partition) => Token.FirstOf(partition, source.Partitions).Value;
}
