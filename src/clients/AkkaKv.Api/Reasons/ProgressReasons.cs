namespace AkkaKv.Api.Reasons;

/// <summary>What the cluster's founding or a change of its members waits for.</summary>
internal static class ProgressReasons
{
    public static Reason Founding() => new($"The cluster is being founded.");

    public static Reason Unfounded(long members) => new($"The cluster is founded once all {members} members have reported.");

    public static Reason NoAnswer(string node) => new($"{node} has not answered yet.");

    public static Reason NoDirectoryId(string node) => new($"{node} has a data directory without an id.");

    public static Reason CatchingUp(string node) => new($"{node} is catching up with the other founders.");

    public static Reason OtherDirectory(string node) => new($"{node} has another data directory.");

    public static Reason NoMajority(long needed, long members, long voters) =>
        new($"No decision is possible: {needed} of {members} members must vote, but only {voters} can.");

    public static Reason HeldBack(string node) => new(
        $"{node} has another data directory than the cluster has recorded, so its state may be old. It serves no requests until a majority "
        + $"of the members has accepted the new one.");

    public static Reason Behind(string node, long epoch) => new($"{node} is still at epoch {epoch}.");

    public static Reason NotEntered(string node, long epoch) =>
        new($"{node} has not entered epoch {epoch}: requests of an older epoch are in flight.");

    public static Reason NotStarted(string node) => new($"{node} has not started its work.");

    public static Reason Working(string node, long done, long partitions) =>
        new($"{node} is working: {done} of {partitions} partitions are done.");

    public static Reason Others(long count) => new($"{count} more problems are not listed.");

    public static Reason Left(string node, long epoch) => new($"{node} left the cluster in epoch {epoch}. It may be stopped.");

    public static Reason JoinStaged(string node) => new($"{node} has a staged join and waits for the commit.");

    public static Reason NotMember(string node, long epoch) =>
        new($"{node} is not a member in epoch {epoch}: it has left, or its join was aborted. It may be stopped.");
}
