using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transfer;

namespace AkkaKv.Wire.Codec;

/// <summary>The messages by which partitions move, between the protocol's records and the wire's.</summary>
internal static class TransferMessages
{
    private const int PartitionMax = 65_535;
    private const TransferOutcome OutcomeMax = TransferOutcome.Refused;

    [Checks]
    public static void Check(V1.TransferPullRequest pull)
    {
        Fields.Require(pull.Partition <= PartitionMax, "a partition is less than 65536", pull.Partition);
        Fields.Require(pull.BytesMax is >= 1 and <= TransferPullRequest.BytesMaxMost, "a batch has 1 byte to 8 MiB", pull.BytesMax);
    }

    [Converts]
    public static V1.TransferBatch ToProto(TransferBatch batch)
    {
        var proto = new V1.TransferBatch { Ticket = batch.Ticket, Outcome = (uint)batch.Outcome, LeftOut = (uint)batch.LeftOut };
        if (batch.NextCursor >= 0)
            proto.NextCursor = (ulong)batch.NextCursor;
        foreach (TransferredObject moved in batch.Objects)
        {
            proto.Keys.Add(Fields.Opaque(moved.Key.Bytes));
            proto.Objects.Add(Fields.Opaque(moved.Object));
        }

        foreach (StoreKey key in batch.Damaged)
            proto.Damaged.Add(Fields.Opaque(key.Bytes));
        return proto;
    }

    [Converts]
    public static TransferBatch FromProto(V1.TransferBatch batch)
    {
        Fields.Require(batch.Outcome <= (uint)OutcomeMax, "a transfer's outcome is one that is known", batch.Outcome);
        Fields.Require(batch.NextCursor <= long.MaxValue, "a cursor is not negative", batch.NextCursor);
        Fields.Require(batch.Keys.Count <= TransferBatch.KeysMax, "a batch has at most 1024 objects", batch.Keys.Count);
        Fields.Require(
            batch.Keys.Count == batch.Objects.Count, "every key of a batch brings its object", (batch.Keys.Count, batch.Objects.Count));
        Fields.Require(batch.Damaged.Count <= TransferBatch.KeysMax, "a batch names at most 1024 damaged keys", batch.Damaged.Count);
        var objects = new TransferredObject[batch.Keys.Count];
        for (int i = 0; i < objects.Length; i++)
            objects[i] = new TransferredObject(Fields.KeyOf(batch.Keys[i]), batch.Objects[i].Memory);
        return new TransferBatch(
            batch.Ticket,
            (TransferOutcome)batch.Outcome,
            batch.HasNextCursor ? (long)batch.NextCursor : -1,
            objects,
            [.. batch.Damaged.Select(Fields.KeyOf)],
            Fields.IntOf(batch.LeftOut, 0, int.MaxValue, "what is left out is counted up to 2147483647"));
    }
}
