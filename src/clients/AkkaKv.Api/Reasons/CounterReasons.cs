namespace AkkaKv.Api.Reasons;

/// <summary>Why a counter of tickets or increments cannot know that its numbers are unique.</summary>
internal static class CounterReasons
{
    public const string NotStored = "The members have not stored the counter's ceiling yet. Try again, and check their disks.";

    private const int NamesMax = 3;

    public static string Outdated(string node) =>
        $"The data directory of {node} is an old copy, so its numbers may have been issued. GET /ready on it shows what it waits for.";

    public static string Unconfirmed(string node, IEnumerable<string> missing) =>
        $"{node} cannot know which of its numbers are unused until more members confirm that. Start or reconnect "
        + $"{string.Join(", ", missing.Take(NamesMax))}.";

    public static string TicketsOverlap(string other, long ceiling) =>
        $"{other} claims the same tickets as this node. Restart all nodes with the same Ids:TicketPrimary and Ids:TicketStandby. "
        + IfLost(other, "Ids:TicketsFrom", ceiling);

    public static string IncrementsOverlap(string other, (long Index, long Count) place, long ceiling) =>
        $"{other} is counter {place.Index} of {place.Count}, so its numbers would overlap those of this node. Restart all nodes with the "
        + "same Ids:IncrementNodes, each with its own Ids:IncrementIndex. " + IfLost(other, "Ids:IncrementFrom", ceiling);

    private static string IfLost(string other, string setting, long ceiling) =>
        $"If {other} is lost, remove it from the cluster, or set {setting} to {ceiling}.";
}
