using AkkaKv.Core.Replica;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages to and from a replica. They have the same fields in a shared frame and in an envelope.</summary>
internal static class ReplicaMessages
{
    public static void Pack(ref PackedWriter writer, ReplicaReadRequest read)
    {
        writer.Block(read.Key.Bytes.Span);
        writer.Number(read.Ticket);
        writer.Address(read.ReplyTo);
        writer.Number((ulong)read.Epoch);
        writer.Number((ulong)read.ObjectBytesMax);
        writer.Flag(read.WithoutValues);
        writer.Count(read.DigestAboveBytes);
        writer.Flag(read.TakesVersion);
    }

    public static ReplicaReadRequest UnpackReadRequest(ref PackedReader reader) =>
        new(reader.Key(), reader.Number(), reader.Address(), reader.Epoch())
        {
            ObjectBytesMax = Fields.BytesOf((long)reader.Number()),
            WithoutValues = reader.Flag(),
            DigestAboveBytes = int.CreateSaturating(reader.Number()),
            TakesVersion = reader.Flag(),
        };

    public static void Pack(ref PackedWriter writer, ReplicaReadResponse done)
    {
        writer.Number(done.Ticket);
        writer.Count((int)done.Outcome);
        writer.Block(done.Object.Span);
        writer.Number((ulong)done.ObjectBytes);
        writer.Count((int)done.Completeness);
        writer.Flag(done.IsFromIndex);
        writer.Flag(done.Digest is not null);
        if (done.Digest is { } digest)
            writer.Fixed(digest);
    }

    public static ReplicaReadResponse UnpackReadResponse(ref PackedReader reader) =>
        new(reader.Number(), OutcomeOf(reader.Number32()), reader.Bytes())
        {
            ObjectBytes = Fields.BytesOf((long)reader.Number()),
            Completeness = CompletenessOf(reader.Number32()),
            IsFromIndex = reader.Flag(),
            Digest = reader.Flag() ? reader.Fixed() : null,
        };

    public static void Pack(ref PackedWriter writer, ReplicaMergeRequest merge)
    {
        writer.Block(merge.Key.Bytes.Span);
        writer.Block(merge.Object.Span);
        writer.Number(merge.Ticket);
        writer.Address(merge.ReplyTo);
        writer.Number((ulong)merge.Epoch);
        writer.Flag(merge.IfHeld);
        writer.Fixed(merge.Includes);
        writer.Flag(merge.Source is not null);
        if (merge.Source is { } source)
            writer.Node(source);
    }

    public static ReplicaMergeRequest UnpackMergeRequest(ref PackedReader reader) =>
        new(reader.Key(), reader.Bytes(), reader.Number(), reader.Address(), reader.Epoch())
        {
            IfHeld = reader.Flag(),
            Includes = reader.Fixed(),
            Source = reader.Flag() ? reader.Node() : null,
        };

    public static void Pack(ref PackedWriter writer, ReplicaMergeResponse done)
    {
        writer.Number(done.Ticket);
        writer.Count((int)done.Outcome);
        writer.Count(done.KeepsRenewal ? 2 : 0);
    }

    public static ReplicaMergeResponse UnpackMergeResponse(ref PackedReader reader)
    {
        (ulong ticket, ReplicaOutcome outcome) = (reader.Number(), OutcomeOf(reader.Number32()));

        // The lower flag is unused.
        int flags = reader.Count(0, 3, "a merge's response has two flags");
        return new(ticket, outcome) { KeepsRenewal = (flags & 2) != 0 };
    }

    [Checks]
    public static void Check(V1.ReplicaReadRequest read) => read.DigestAboveBytes = Fields.Saturated(read.DigestAboveBytes);

    [Checks]
    public static void Check(V1.HintStoreRequest store) => Fields.Require(store.Target.Length > 0, "a hint names its target", "none");

    // One of a newer release must not cost the connection: whatever it says, it is not done, and may be there.
    [Converts]
    public static ReplicaOutcome OutcomeOf(uint outcome) =>
        outcome <= (uint)ReplicaOutcome.PagesMissing ? (ReplicaOutcome)outcome : ReplicaOutcome.StoreFailed;

    [Converts]
    public static Completeness CompletenessOf(uint number) =>
        (Completeness)Fields.IntOf(number, 0, (int)Completeness.Refilling, "a replica's completeness is 0 to 2");
}
