using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Wire.Codec;

/// <summary>The gateway's messages that cross nodes: a write that was sent on, and its answer.</summary>
internal static class GatewayMessages
{
    private const int ReplicasMax = 15;
    private const int TimeLeftMillisMax = 60_000;
    private const int TagCharsMax = 255;
    private const int TextCharsMax = 64 * 1024;

    [Converts]
    public static V1.GatewayForwardedPutRequest ToProto(GatewayForwardedPutRequest put, NodeId sender)
    {
        var proto = new V1.GatewayForwardedPutRequest
        {
            Key = Fields.Opaque(put.Key.Bytes),
            Content = ToProto(put.Content),
            LastWriteWins = put.LastWriteWins,
            CopiedAtMillis = put.CopiedAtMillis,
            N = (uint)put.N,
            R = (uint)put.R,
            W = (uint)put.W,
            Strict = put.Strict,
            Named = put.Named is { } named ? new V1.NamedQuorum { R = (byte)named.R, W = (byte)named.W } : null,

            // A deadline that passed while the message waited here is no fault of the protocol's.
            TimeLeftMillis = (uint)Math.Clamp(put.TimeLeftMillis, 0, TimeLeftMillisMax),
            Ticket = put.Ticket,
            ReplyTo = Fields.ToProto(put.ReplyTo, sender),
            Epoch = put.Epoch,
        };
        Fields.AddVector(put.Context, proto.Context);
        return proto;
    }

    [Converts]
    public static GatewayForwardedPutRequest FromProto(V1.GatewayForwardedPutRequest put, NodeId sender)
    {
        Fields.Require(put.Content is not null, "a write brings content", "none");
        return new GatewayForwardedPutRequest(
            Fields.KeyOf(put.Key),
            Fields.VectorOf(put.Context),
            FromProto(put.Content),
            put.LastWriteWins,
            Fields.IntOf(put.N, 1, ReplicasMax, "N is 1 to 15"),
            Fields.IntOf(put.R, 0, ReplicasMax, "R is at most 15"),
            Fields.IntOf(put.W, 1, ReplicasMax, "W is 1 to 15"),
            put.Strict,
            Fields.IntOf(put.TimeLeftMillis, 0, TimeLeftMillisMax, "a request has at most 60000 milliseconds left"),
            put.Ticket,
            Fields.FromProto(put.ReplyTo, sender),
            Fields.EpochOf(put.Epoch))
        {
            CopiedAtMillis = put.CopiedAtMillis,
            Named = put.Named is null ? null : new NamedQuorum(NamedOf(put.Named.R), NamedOf(put.Named.W)),
        };
    }

    [Converts]
    public static V1.PutResponse ToProto(PutResponse done)
    {
        var proto = new V1.PutResponse { Ticket = done.Ticket, NewerEpoch = done.NewerEpoch };
        if (!done.Result.TryGetValue(out WriteReceipt? receipt, out KvError? error))
        {
            proto.Error = ToProto(error);
            return proto;
        }

        proto.Siblings = (uint)receipt.Siblings;
        proto.Results = Fields.Opaque(receipt.Results);
        if (receipt.Tag is not null)
            proto.Tag = receipt.Tag;
        if (receipt.Context is not null)
            proto.Context = Fields.Opaque(receipt.Context.Token);
        if (receipt.Quorum is not null)
            proto.Quorum = ToProto(receipt.Quorum);
        return proto;
    }

    [Converts]
    public static PutResponse FromProto(V1.PutResponse done)
    {
        Fields.Require(
            done.Context.Length <= CausalContext.TokenBytesMax, "a context token has at most 18451 bytes", done.Context.Length);
        var receipt = new WriteReceipt(
            done.HasTag ? Fields.TextOf(done.Tag, TagCharsMax, "a tag has at most 255 characters") : null,
            done.HasContext ? new CausalContext(done.Context.Memory) : null,
            Fields.IntOf(done.Siblings, 0, int.MaxValue, "siblings are counted in 31 bits"),
            done.Quorum is null ? null : FromProto(done.Quorum))
        {
            Results = done.Results.IsEmpty ? default : done.Results.Memory,
        };
        KvResult<WriteReceipt> result = done.Error is null ? receipt : FromProto(done.Error);
        return new PutResponse(result, done.Ticket, Fields.EpochOf(done.NewerEpoch));
    }

    [Converts]
    public static V1.Content ToProto(ValueContent content)
    {
        var proto = new V1.Content
        {
            Payload = Fields.Opaque(content.Payload),
            WrittenAtMillis = content.WrittenAtMillis,
            ExpiresAtMillis = content.ExpiresAtMillis,
            IsTombstone = content.IsTombstone,
            Yields = content.Yields,
        };
        if (content.ContentType is not null)
            proto.ContentType = content.ContentType;
        return proto;
    }

    [Converts]
    public static ValueContent FromProto(V1.Content content)
    {
        Fields.Require(
            !content.HasContentType || Encoding.UTF8.GetByteCount(content.ContentType) <= SiblingSetCodec.ContentTypeBytesMax,
            "a content type has at most 255 bytes",
            content.ContentType.Length);
        var value = new ValueContent(
            content.Payload.Memory,
            content.HasContentType ? content.ContentType : null,
            content.WrittenAtMillis,
            content.ExpiresAtMillis,
            content.IsTombstone)
        {
            Yields = content.Yields,
        };
        Fields.Require(value.HasCalendarTimes, "times lie in the years 1 to 9999", (content.WrittenAtMillis, content.ExpiresAtMillis));
        return value;
    }

    // Local and each travel as signed bytes.
    private static sbyte NamedOf(uint named) => named <= byte.MaxValue && Quorums.IsByDatacenter((sbyte)named)
        ? (sbyte)named
        : (sbyte)Fields.IntOf(named, 0, ReplicasMax, "R and W are at most 15");

    private static V1.Quorum ToProto(QuorumReport quorum) => new()
    {
        N = (uint)quorum.N,
        Needed = (uint)quorum.Needed,
        Got = (uint)quorum.Got,
        Overlapping = quorum.Overlapping,
        Coordinator = quorum.Coordinator,
    };

    private static QuorumReport FromProto(V1.Quorum quorum) => new(
        Fields.IntOf(quorum.N, 0, ReplicasMax, "N is at most 15"),
        Fields.IntOf(quorum.Needed, 0, ReplicasMax, "a quorum needs at most 15"),
        Fields.IntOf(quorum.Got, 0, ReplicasMax, "a quorum got at most 15"),
        quorum.Overlapping,
        Fields.TextOf(quorum.Coordinator, TextCharsMax, "a coordinator's name is short"));

    public static V1.Error ToProto(KvError error)
    {
        var proto = new V1.Error
        {
            Code = error.Slug,
            Detail = error.Detail,
            Indeterminate = error.Outcome == KvOutcome.Indeterminate,
            Retryable = error.Retryable,
            NamesNodes = error.Nodes is not null,
            ObjectBytes = error.ObjectBytes,
            Cause = error.CauseName ?? "",
        };
        if (error.Needed is not null)
            proto.Needed = (uint)error.Needed.Value;
        if (error.Got is not null)
            proto.Got = (uint)error.Got.Value;
        if (error.Nodes is not null)
            proto.Nodes.AddRange(error.Nodes);
        return proto;
    }

    public static KvError FromProto(V1.Error error)
    {
        Fields.Require(error.Nodes.Count <= 1024, "an error names at most 1024 nodes", error.Nodes.Count);

        // A code of a newer release must not cost the connection: what the reply says besides it still holds.
        KvErrorCode code = EnumText.TryParse(error.Code, out KvErrorCode known) ? known : KvErrorCode.NotReady;
        return new KvError(
            code,
            Fields.TextOf(error.Detail, TextCharsMax, "an error's detail is short"),
            error.Indeterminate ? KvOutcome.Indeterminate : KvOutcome.NotAttempted,
            error.Retryable,
            error.HasNeeded ? Fields.IntOf(error.Needed, 0, ReplicasMax, "a quorum needs at most 15") : null,
            error.HasGot ? Fields.IntOf(error.Got, 0, ReplicasMax, "a quorum got at most 15") : null,
            error.NamesNodes ? error.Nodes.ToArray() : null) { ObjectBytes = Fields.BytesOf(error.ObjectBytes), CauseName = error.Cause };
    }
}
