namespace AkkaKv.Api.Reasons;

/// <summary>What a node's work of a membership change waits for.</summary>
internal static class TransferReasons
{
    public static Reason NoEpoch(string node) => new($"{node} has not entered an epoch yet.");

    public static Reason MembersEntering(long epoch) => new($"All members must enter epoch {epoch} first.");

    public static Reason CopyWaiting(long partition, long seconds) =>
        new($"The copy of partition {partition} has waited for {seconds} s.");

    public static Reason OtherPartitionCount(string node) =>
        new($"{node} refuses to send the partition. Set the same number of partitions on all nodes.");

    public static Reason ForeignBatch(string node) => new($"{node} sent objects of another partition.");

    public static Reason MergeFailed(string node, string outcome) => new($"{node} can't store the objects ({outcome}).");

    public static Reason ClearingAgain(long partition) =>
        new($"Partition {partition} was written to, or could not be cleared. It is compared again.");

    public static Reason HintsLeft(string node, long keys, IReadOnlyList<string> targets, long seconds) =>
        new($"{node} must deliver {keys} hints to {targets} before it leaves. It has waited for {seconds} s.");
}
