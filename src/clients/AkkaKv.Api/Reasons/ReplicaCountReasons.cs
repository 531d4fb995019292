namespace AkkaKv.Api.Reasons;

/// <summary>The results, refusals and warnings of a change of N.</summary>
internal static class ReplicaCountReasons
{
    public static Reason Staged(long n) => new($"The change to N = {n} is staged. Commit to start it.");

    public static Reason Unstaged() => new($"The staged change of N is removed.");

    public static Reason NotStaged() => new($"No change of N is staged. The plan lists the staged changes.");

    public static Reason Same(long n) => new($"N is {n} already.");

    public static Reason Twice() => new($"Another change of N is staged. Unstage that first.");

    public static Reason Malformed() => new($"A change of N applies to the whole cluster, and must be staged or in progress.");

    public static Reason FewMembers(long n, long members) =>
        new($"N = {n} needs {n} members, but there would be {members}. Stage more joins, or a smaller N.");

    public static Reason BucketStays(string bucket, long own, long n) => new(
        $"Bucket {bucket} has its own N = {own}, so with N = {n} it would lose copies or the order of its writes. Remove "
        + $"Buckets:{bucket}:N from the settings of all nodes, and restart them in turn first.");

    public static Reason Rises(long before, long after) => new(
        $"N rises from {before} to {after}. The default R and W follow. Check that those of buckets and requests still overlap.");

    public static Reason Falls(long before, long after) => new(
        $"N falls from {before} to {after}, so keys survive fewer lost nodes. Requests with an R or W above {after} will be refused.");
}
