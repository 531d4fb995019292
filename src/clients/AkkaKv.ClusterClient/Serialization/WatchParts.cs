using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>The messages of polls and subscriptions.</summary>
internal static class WatchParts
{
    public static void Write(KvPollEvents poll, V1.Envelope envelope)
    {
        envelope.PollRequest = ToProto(poll.Query);
        if (poll.ResultBytesMax is { } bytes)
            envelope.PollRequest.ResultBytesMax = bytes;
    }

    public static KvPollEvents ReadPoll(V1.Envelope envelope) => new(FromProto(envelope.PollRequest))
    {
        ResultBytesMax = envelope.PollRequest.HasResultBytesMax ? envelope.PollRequest.ResultBytesMax : null,
    };

    public static void Write(KvEventsResponse response, V1.Envelope envelope) => envelope.PollResponse = response.Page is { } page
        ? new() { Events = { page.Events.Select(ToProto) }, Cursor = page.Cursor, MissingNodes = { page.MissingNodes } }
        : new() { Error = Parts.ToProto(response.Error) };

    public static KvEventsResponse ReadEvents(V1.Envelope envelope) => envelope.PollResponse is { Error: null } page
        ? new(new KeyEventPage([.. page.Events.Select(FromProto)], page.Cursor, [.. page.MissingNodes]))
        : new(Page: null, Parts.FromProto(envelope.PollResponse.Error));

    public static void Write(KvSubscribe subscribe, V1.Envelope envelope) => envelope.Subscribe = ToProto(subscribe.Query);

    public static KvSubscribe ReadSubscribe(V1.Envelope envelope) => new(FromProto(envelope.Subscribe));

    public static void Write(KvUnsubscribe unsubscribe, V1.Envelope envelope) => envelope.Unsubscribe = ToProto(unsubscribe.Query);

    public static KvUnsubscribe ReadUnsubscribe(V1.Envelope envelope) => new(FromProto(envelope.Unsubscribe));

    public static void Write(KvChanged changed, V1.Envelope envelope) => envelope.Changed = ToProto(changed.Event);

    public static KvChanged ReadChanged(V1.Envelope envelope) => new(FromProto(envelope.Changed));

    public static void Write(KvUnsubscribed ended, V1.Envelope envelope) =>
        envelope.Unsubscribed = new() { Query = ToProto(ended.Query), Error = Parts.ToProto(ended.Error) };

    public static KvUnsubscribed ReadUnsubscribed(V1.Envelope envelope) =>
        new(FromProto(envelope.Unsubscribed.Query ?? new V1.Watch()), Parts.FromProto(envelope.Unsubscribed.Error));

    private static V1.Watch ToProto(WatchQuery query)
    {
        var proto = new V1.Watch { Prefix = Parts.Opaque(query.Prefix), IsExact = query.IsExact, WaitMillis = Parts.MillisOf(query.Wait) };
        if (query.Bucket is { } bucket)
            proto.Bucket = bucket;
        if (query.Cursor is { } cursor)
            proto.Cursor = cursor;
        return proto;
    }

    private static WatchQuery FromProto(V1.Watch proto) => new(proto.HasBucket ? proto.Bucket : null)
    {
        Prefix = proto.Prefix.Memory,
        IsExact = proto.IsExact,
        Cursor = proto.HasCursor ? proto.Cursor : null,
        Wait = Parts.SpanOf(proto.WaitMillis),
    };

    private static V1.KeyEvent ToProto(KeyEvent change)
    {
        var proto = new V1.KeyEvent { Kind = (int)change.Kind, Indeterminate = change.IsIndeterminate };
        proto.MissingNodes.AddRange(change.MissingNodes);
        if (change.Key is { } key)
            proto.Key = Parts.ToProto(key);
        if (change.Tag is { } tag)
            proto.Tag = tag;
        if (change.Context is { } context)
            proto.Context = Parts.Opaque(context.Token);
        if (change.Cursor is { } cursor)
            proto.Cursor = cursor;
        return proto;
    }

    // An event of a newer release makes the watcher read its keys again.
    private static KeyEvent FromProto(V1.KeyEvent proto) => new((KeyEventKind)proto.Kind is var kind && Enum.IsDefined(kind)
        ? kind
        : KeyEventKind.Lost)
    {
        Key = Parts.OptionalKey(proto.Key),
        Tag = proto.HasTag ? proto.Tag : null,
        Context = Parts.ContextOf(proto.HasContext, proto.Context),
        IsIndeterminate = proto.Indeterminate,
        Cursor = proto.HasCursor ? proto.Cursor : null,
        MissingNodes = [.. proto.MissingNodes],
    };
}
