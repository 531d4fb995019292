using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Asks a replica about its version of a paged value. Answered by <see cref="PageFetchResponse"/>.</summary>
/// <param name="Snapshot">0 asks for the durable object, and for a snapshot of it.</param>
public sealed record PageFetchRequest(StoreKey Key, ulong Snapshot, ulong Ticket, Address ReplyTo) : Message
{
    /// <summary>The digest of a sealed draft that takes the place of the durable object; 0 for none.</summary>
    public ulong Draft { get; init; }

    /// <summary>The range lies in the index of the entries.</summary>
    public bool OfIndex { get; init; }

    /// <summary>The rank of the first entry of the range.</summary>
    public int Start { get; init; }

    /// <summary>The entries of the range. 0 ends the snapshot, and has no response.</summary>
    public int Count { get; init; }

    /// <summary>For a larger range of several entries, the response has the digests of its parts instead.</summary>
    public int BytesMax { get; init; }

    /// <summary>The node to which the receiver passes the request on; null when the receiver is the source.</summary>
    public NodeId? Source { get; init; }

    /// <summary>Within the source: how often the request has waited for a cold page.</summary>
    internal int PageMisses { get; init; }
}

/// <param name="IsDone">False when the snapshot has ended, or a record cannot be read.</param>
public sealed record PageFetchResponse(ulong Ticket, bool IsDone) : Message
{
    public ulong Snapshot { get; init; }

    /// <summary>The object, or the entries of the range: as a page, or for a draft as <see cref="JoinedLeaves"/>.</summary>
    public ReadOnlyMemory<byte> Content { get; init; }

    /// <summary>Encoded <see cref="RangeDigest"/>s: of the parts of the range, or of the entries and index of a paged object.</summary>
    public ReadOnlyMemory<byte> Digests { get; init; }
}

/// <summary>Describes the next entries of a tree.</summary>
/// <param name="Last">The name of the last one, or any other before that of the following entry.</param>
internal readonly record struct RangeDigest(int Count, ulong Digest, EntryName Last)
{
    public static ReadOnlyMemory<byte> Encode(params IEnumerable<(EntryTree Tree, RankRange Range)> ranges)
    {
        var output = new ByteWriter(256);
        foreach ((EntryTree tree, RankRange range) in ranges)
        {
            output.VarInt((ulong)range.Count);
            output.UInt64(tree.Measure(range).Digest);
            BoundOf(tree, range.End).Write(ref output);
        }

        return output.Written;
    }

    /// <returns>None for other bytes.</returns>
    public static List<RangeDigest> Decode(ReadOnlyMemory<byte> bytes)
    {
        (var input, List<RangeDigest> all) = (new ByteReader(bytes), []);
        while (input is { Left: > 0, Failed: false })
            all.Add(new RangeDigest(input.Count(int.MaxValue), input.UInt64(), EntryName.Read(ref input)));
        return input.Failed ? [] : all;
    }

    // A source's first response must come quickly, which it does not with a name of many megabytes. No path begins with 0xFF.
    private static EntryName BoundOf(EntryTree tree, int end)
    {
        if (end == tree.Count)
            return tree.Root.IsLastLong ? new(new byte[] { 0xFF }, dot: default) : tree.Root.Last;
        VersionedValue last = tree[end - 1];
        return last.Path.Length > SiblingSetCodec.ShortPathBytesMax && tree[end].Path is var next
            && last.Path.Span.CommonPrefixLength(next.Span) + 1 is var distinct && distinct < next.Length
                ? new(next[..distinct], dot: default)
                : EntryName.Of(last);
    }
}

/// <summary>A replica as the source of a fetch.</summary>
internal static class FetchResponder
{
    private const int PartsMax = 16;
    private const int NameBytesMax = 1 << 20;

    public static void Answer(IActorContext context, PageFetchRequest request)
    {
        (var pages, var response) = (PageStore.Of(context), new PageFetchResponse(request.Ticket, IsDone: false));
        if (request is { Snapshot: not 0, Count: 0 })
        {
            pages.Snapshots.End(request.Snapshot);
            return;
        }

        try
        {
            int misses = request.PageMisses;
            if (!pages.Cold.TryRun(context, ref misses, request with { PageMisses = misses + 1 }, Read))
                return;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
        }

        context.Count(Counter.PageBytesSent, response.Content.Length + response.Digests.Length);
        context.Send(request.ReplyTo, response);

        void Read()
        {
            if (request.Snapshot == 0 && (request.Draft != 0 || !pages.IsDamaged(request.Key)))
                response = Open(context, pages, request);
            else if (pages.Snapshots.Use(context, request.Key, request.Snapshot)?.Set.StoredEntries is { } entries)
                response = pages.Scan(() => Describe(request.OfIndex ? entries.Index : entries, request, pages)) ?? response;
        }
    }

    private static PageFetchResponse Open(IActorContext context, PageStore pages, PageFetchRequest request)
    {
        SiblingSet set = request.Draft == 0
            ? pages.Read(request.Key)
            : pages.SealedDraftOf(request.Key, request.Draft)?.ToSet() ?? SiblingSet.Empty;
        EntryTree entries = set.StoredEntries;
        return new PageFetchResponse(request.Ticket, IsDone: true)
        {
            Content = SiblingSetCodec.Encode(set),
            Snapshot = set.IsPaged ? pages.Snapshots.Begin(context, request.Key, set) : 0,
            Digests = set.IsPaged ? RangeDigest.Encode((entries, entries.All), (entries.Index, entries.Index.All)) : default,
        };
    }

    private static PageFetchResponse? Describe(EntryTree tree, PageFetchRequest request, PageStore pages)
    {
        if ((long)request.Start + request.Count > tree.Count)
            return null;
        var range = new RankRange(request.Start, request.Start + request.Count);
        long wanted = (tree.Measure(range).Bytes / Math.Clamp(request.BytesMax, 1, pages.Options.FetchBytes)) + 1;
        int parts = (int)Math.Min(wanted, Math.Min(PartsMax, range.Count));

        // The digest of each part has a name, which may be as large as a response should be.
        while (parts > 2 && Enumerable.Range(1, parts).Sum(part => tree[At(part) - 1].Path.Length) > NameBytesMax)
            parts = (parts + 1) / 2;
        var response = new PageFetchResponse(request.Ticket, IsDone: true);
        return parts == 1
            ? response with { Content = EntriesOf(tree, range, request, pages) }
            : response with { Digests = RangeDigest.Encode(Enumerable.Range(0, parts).Select(PartAt)) };

        (EntryTree, RankRange) PartAt(int part) => (tree, new RankRange(At(part), At(part + 1)));

        int At(int part) => range.Start + (int)((long)range.Count * part / parts);
    }

    // Only a node that copies a draft is known to read joined leaves.
    private static ReadOnlyMemory<byte> EntriesOf(EntryTree tree, RankRange range, PageFetchRequest request, PageStore pages) =>
        request.Draft == 0 ? PageCodec.Encode(tree.ToArray([range])) : JoinedLeaves.Encode(tree, range, pages.SourceOf(request.Key));
}
