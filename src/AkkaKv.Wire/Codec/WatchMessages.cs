using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Watching;
using BodyCase = AkkaKv.Wire.V1.Envelope.BodyOneofCase;

namespace AkkaKv.Wire.Codec;

/// <summary>The pulls of event logs. A feed has one in flight for each log, so their order does not matter.</summary>
internal static class WatchMessages
{
    private const int TagCharsMax = 256;

    public static readonly MessageRegistration[] All =
    [
        new MessageRegistration<EventPullRequest>
        {
            Case = BodyCase.EventPullRequest,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.EventLog],
            Class = ClassRules.Data,
            Response = new(typeof(EventPullResponse), pull => pull.ReplyTo),
            PartitionKey = null,
            ToProto = (envelope, pull, sender) => envelope.EventPullRequest = ToProto(pull, sender),
            FromProto = (envelope, sender) => FromProto(envelope.EventPullRequest, sender),
        },
        new MessageRegistration<EventPullResponse>
        {
            Case = BodyCase.EventPullResponse,
            Version = WireCodec.VersionOfOrderedWrites,
            TakenBy = [ActorRole.EventFeed],
            Class = done => ClassRules.BySize(done.Batch.Events.Sum(static one => one.Key!.Name.Length + (one.Context?.Token.Length ?? 0))),
            Response = null,
            PartitionKey = null,
            ToProto = (envelope, done, _) => envelope.EventPullResponse = ToProto(done.Ticket, done.Batch),
            FromProto = (envelope, _) => FromProto(envelope.EventPullResponse),
        },
    ];

    private static V1.EventPullRequest ToProto(EventPullRequest pull, NodeId sender) =>
        new() { Log = pull.Position.Log, Next = pull.Position.Next, Ticket = pull.Ticket, ReplyTo = Fields.ToProto(pull.ReplyTo, sender) };

    private static EventPullRequest FromProto(V1.EventPullRequest pull, NodeId sender) =>
        new(new LogPosition(pull.Log, pull.Next), pull.Ticket, Fields.FromProto(pull.ReplyTo, sender));

    private static V1.EventPullResponse ToProto(ulong ticket, EventBatch batch) => new()
    {
        Ticket = ticket,
        Log = batch.Start.Log,
        First = batch.Start.Next,
        Head = batch.Head,
        Events = { batch.Events.Select(ToProto) },
    };

    private static EventPullResponse FromProto(V1.EventPullResponse done)
    {
        Fields.Require(done.First <= done.Head && (ulong)done.Events.Count <= done.Head - done.First, "events are in their log", done.Head);
        return new(done.Ticket, new EventBatch(new LogPosition(done.Log, done.First), done.Head, [.. done.Events.Select(FromProto)]));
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
