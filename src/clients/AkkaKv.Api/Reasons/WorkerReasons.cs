namespace AkkaKv.Api.Reasons;

/// <summary>Why nodes have no worker number, and so issue no Snowflake ids.</summary>
internal static class WorkerReasons
{
    public static Reason StartedWithoutIds() => new($"This node was started without ids.");

    public static Reason NoDirectory() => new($"Worker numbers are leased to data directories, and this node has none.");

    public static Reason NotFounded() => new($"Worker numbers are leased once the cluster is founded.");

    public static Reason NotMember(string node) => new($"Worker numbers are leased to members, and {node} is not a member.");

    public static Reason UnknownDirectory() =>
        new($"Worker numbers are leased to data directories, and the members have not accepted the one of this node yet.");

    public static Reason NoLayout() =>
        new($"The members have not agreed on an id layout yet. 'akkakv cluster status' shows what is missing.");

    public static Reason OwnLayout(string cluster, string own) => new(
        $"The id layout of this cluster is {cluster} and can't change, but this node's is {own}. Copy Ids:* from another node.");

    public static Reason Undecided() => new($"The members have not leased a number to this node yet.");

    public static Reason Replaced(string node) => new(
        $"The members have confirmed another process of {node} with a copy of this data directory. Stop one of the two, and never start "
        + $"a copy while the original runs.");

    public static Reason Unconfirmed(string node) =>
        new($"The members confirm each process of a node before its first id, and reach {node} at its agreed address only.");

    public static Reason Assigned(long worker, string node) =>
        new($"Worker number {worker} is assigned to {node} permanently. Set Ids:Worker to an unused number, or remove it.");

    public static Reason Leased(long worker, string node) =>
        new($"Worker number {worker}, set in Ids:Worker, is leased to {node}. Set Ids:Worker to an unused number, or remove it.");

    public static Reason Exhausted(long count, string layout, long members) => new(
        $"All {count} worker numbers of the layout {layout} are leased to members or assigned permanently. A cluster of {members} members "
        + $"needs a layout with more.");

    public static Reason NoneForClients() => new($"No more worker numbers can be reserved for clients. Request blocks of ids instead.");

    public static Reason NoIds(string node) => new($"{node} issues no Snowflake ids.");

    public static Reason ClockAhead(string node, long seconds) => new(
        $"{node} issues no Snowflake ids: its clock is {seconds:#,0} s ahead of every other member's. Correct it.");

    public static Reason OtherLayout(string node, string layout, string cluster) =>
        new($"{node} issues no Snowflake ids: its id layout is {layout}, and the cluster's is {cluster}. Restore its Ids:*.");

    public static Reason LayoutsDiffer() =>
        new($"No worker numbers are leased until all members have the same id layout. Set the same Ids:* on all.");

    public static Reason Layout(string layout, IReadOnlyList<string> nodes) => new($"The layout is {layout} on {nodes}.");

    public static Reason LayoutsUnknown(IReadOnlyList<string> nodes) =>
        new($"No worker numbers are leased until all members have reported their id layout. Not reachable: {nodes}.");
}
