using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.AspNetCore;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using EventKind = AkkaKv.Grpc.V1.WatchResponse.Types.Kind;

namespace AkkaKv.Grpc;

/// <summary>Converts the results of the API to responses.</summary>
internal static class Responses
{
    public static V1.GetResponse Of(EntrySnapshot entry) => new()
    {
        Siblings = { entry.Siblings.Select(Of) }, Context = BytesOf(entry.Context?.Token), Quorum = Of(entry.Quorum), Part = Of(entry.Part),
    };

    public static V1.WriteResponse Of(WriteReceipt receipt) => new()
    {
        Tag = receipt.Tag ?? "",
        Context = BytesOf(receipt.Context?.Token),
        SiblingCount = receipt.Siblings,
        Quorum = Of(receipt.Quorum),
        Results = BytesOf(receipt.Results),
    };

    public static V1.GetResult ResultOf(KvResult<EntrySnapshot> read) =>
        read.Error is { } error ? new() { Error = Of(error) } : new() { Response = Of(read.Value) };

    public static V1.WriteResult ResultOf(KvResult<WriteReceipt> write) =>
        write.Error is { } error ? new() { Error = Of(error) } : new() { Response = Of(write.Value) };

    public static V1.ScanResponse Of(KeyList page) =>
        new() { Keys = { page.Keys.Select(Of) }, NextCursor = ListCursor.Of(page) ?? "" };

    public static V1.CountResponse Of(KeyCount count) =>
        new() { Keys = count.Counted, NextCursor = CursorText.Format(count.NextCursor) ?? "" };

    public static V1.WatchResponse Of(KeyEvent one) => new()
    {
        Kind = one.Kind switch
        {
            KeyEventKind.Put => EventKind.Put,
            KeyEventKind.Update => EventKind.Update,
            KeyEventKind.Delete => EventKind.Delete,
            KeyEventKind.Progress => EventKind.Progress,
            KeyEventKind.Emptied => EventKind.Emptied,
            KeyEventKind.Keys => EventKind.Keys,
            _ => EventKind.Lost,
        },
        Key = one.Key is null ? null : Of(one.Key),
        Tag = one.Tag ?? "",
        Context = BytesOf(one.Context?.Token),
        Indeterminate = one.IsIndeterminate,
        Cursor = one.Cursor ?? "",
        MissingNodes = { one.MissingNodes },
        Behind = one.IsBehind,
        Siblings = { (one.Siblings ?? []).Select(Of) },
        Listing = one.Listing is { } listing ? Of(listing) : null,
    };

    private static V1.Error Of(KvError error) => CallErrors.MessageOf(BatchWriter.ProblemOf(error));

    private static V1.Key Of(EntryKey key) => new() { Bucket = key.Bucket, Name = BytesOf(key.Name) };

    private static V1.TagListing Of(TagListing listing) => new()
    {
        Tag = BytesOf(listing.Tag),
        TagHash = listing.TagHash,
        Keys = { listing.Keys.Select(static name => BytesOf(name)) },
        After = BytesOf(listing.After),
        Through = BytesOf(listing.Through),
    };

    private static V1.Sibling Of(Sibling sibling) => new()
    {
        Tag = sibling.Tag,
        Value = BytesOf(sibling.Value),
        ContentType = sibling.ContentType ?? "",
        WrittenAt = sibling.WrittenAt?.ToTimestamp(),
        ExpiresAt = sibling.ExpiresAt?.ToTimestamp(),
        ValueBytes = sibling.ValueBytes,
    };

    private static V1.Part? Of(ValuePart? part) => part is null ? null : new()
    {
        Kind = (V1.Part.Types.Kind)part.Kind,
        Count = part.Count,
        Value = BytesOf(part.Value),
        ExpiresAt = part.ExpiresAt?.ToTimestamp(),
        Items = { part.Items.Select(Of) },
        NextCursor = part.NextCursor ?? "",
        Snapshot = part.Snapshot ?? "",
    };

    private static V1.PartItem Of(PartItem item) => new()
    {
        Rank = item.Rank,
        Name = item.Name ?? "",
        Value = BytesOf(item.Value),
        ExpiresAt = item.ExpiresAt?.ToTimestamp(),
        Omitted = item.IsOmitted,
    };

    private static V1.Quorum? Of(QuorumReport? quorum) => quorum is null ? null : new()
    {
        N = quorum.N, Needed = quorum.Needed, Got = quorum.Got, Overlapping = quorum.Overlapping, Coordinator = quorum.Coordinator,
    };

    // The node never changes the bytes of a result, so they need no copy.
    private static ByteString BytesOf(ReadOnlyMemory<byte>? bytes) => UnsafeByteOperations.UnsafeWrap(bytes.GetValueOrDefault());
}
