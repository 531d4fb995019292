using AkkaKv.Api;
using AkkaKv.Core.Histories;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Watching;

namespace AkkaKv.Wire.Codec;

/// <summary>The events of a log, between the protocol's records and the wire's.</summary>
internal static class WatchMessages
{
    private const int TagCharsMax = 256;

    [Converts]
    public static V1.EventPullResponse ToProto(EventPullResponse done) => new()
    {
        Ticket = done.Ticket,
        Log = done.Batch.Start.Log,
        First = done.Batch.Start.Next,
        Head = done.Batch.Head,
        Events = { done.Batch.Events.Select(ToProto) },
    };

    [Converts]
    public static EventPullResponse FromProto(V1.EventPullResponse done)
    {
        Fields.Require(done.First <= done.Head && (ulong)done.Events.Count <= done.Head - done.First, "events are in their log", done.Head);
        return new(done.Ticket, new EventBatch(new LogPosition(done.Log, done.First), done.Head, [.. done.Events.Select(FromProto)]));
    }

    [Checks]
    public static void Check(LogPartRequest request)
    {
        Fields.Require(request.KeysMax is >= 0 and <= LogPartRequest.KeysMaxMost, "a part of a log has 0 to 2000 keys", request.KeysMax);
        Fields.TextOf(request.Keys.Bucket, EntryKey.BucketCharsMax, "a bucket has at most 64 characters");
        Fields.Require(request.Keys.Prefix.Length <= EntryKey.StoredNameBytesMax, "a prefix fits a key", request.Keys.Prefix.Length);
    }

    private static V1.KeyEvent ToProto(KeyEvent one) => new()
    {
        Kind = (uint)one.Kind,
        Bucket = one.Key!.Bucket,
        Name = Fields.Opaque(one.Key.Name),
        Tag = one.Tag ?? "",
        Context = Fields.Opaque(one.Context?.Token ?? default),
        IsIndeterminate = one.IsIndeterminate,
        ExpiryChange = (uint)one.Expiry,
    };

    private static KeyEvent FromProto(V1.KeyEvent one)
    {
        var kind = (KeyEventKind)Fields.IntOf(one.Kind, 0, (int)KeyEventKind.Delete, "an event is a write");
        Fields.Require(StoreKey.CanBe(one.Bucket, one.Name.Span), "an event has a valid key; bytes of its name", one.Name.Length);
        Fields.Require(one.Context.Length <= CausalContext.TokenBytesMax, "a context has a valid length", one.Context.Length);
        string? tag = one.Tag.Length == 0 ? null : Fields.TextOf(one.Tag, TagCharsMax, "a tag has at most 256 characters");
        CausalContext? context = one.Context.IsEmpty ? null : new(one.Context.Memory);
        return new(kind, new EntryKey(one.Bucket, one.Name.Memory), tag, context)
        {
            IsIndeterminate = one.IsIndeterminate,
            Expiry = (ExpiryChange)Fields.IntOf(one.ExpiryChange, 0, (int)ExpiryChange.Removed, "an expiry is set or removed"),
        };
    }
}
