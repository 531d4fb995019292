namespace AkkaKv.Api.Reasons;

/// <summary>What a comparison of replicas waits for, or why it was given up.</summary>
internal static class ComparisonReasons
{
    public static Reason Waiting(long partition) => new($"Partition {partition} can't be compared yet.");

    public static Reason ComparingAgain(long partition, string peer) => new($"Partition {partition} is to be compared with {peer} again.");

    public static Reason ComparingFor(long seconds) => new($"The comparison has run for {seconds} s.");

    public static Reason RingChanged() => new($"The ring has changed.");

    public static Reason ConnectionLost() => new($"The other node can no longer be reached.");

    public static Reason Replaced() => new($"Another comparison replaces this one.");

    public static Reason OtherLeaves(string node) =>
        new($"{node} has Merkle trees of another size. Set the same number of leaves on all nodes.");

    public static Reason NoTree(string node, string state) => new($"{node} can't read its Merkle tree ({state}).");

    public static Reason Rebuilding(string node) => new($"{node} rebuilds its Merkle tree.");

    public static Reason RebuildingFor(string node, long seconds) => new($"{node} still rebuilds its Merkle tree after {seconds} s.");

    public static Reason NoKeys(string node, string state) => new($"{node} can't list its keys ({state}).");

    public static Reason KeysLeft(long keys) => new($"{keys} keys could not be transferred.");

    public static Reason TooManyKeys(long max) => new($"More than {max} keys differ in one step.");

    public static Reason ClientsFirst(long millis) =>
        new($"Clients are served slower than usual, so the comparison pauses for {millis} ms between steps.");

    public static Reason OutsideWindow(string from, string to) => new($"Comparisons run only from {from} to {to} UTC.");

    public static Reason NothingShared() => new($"No other node owns the same partitions.");

    public static Reason NotDue() => new($"The next comparison is not due yet.");
}
