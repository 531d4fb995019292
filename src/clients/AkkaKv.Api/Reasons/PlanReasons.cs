namespace AkkaKv.Api.Reasons;

/// <summary>Warnings of a plan.</summary>
internal static class PlanReasons
{
    public static Reason DataLost(long partitions) =>
        new($"All owners of {partitions} partitions are declared dead, so their data is lost.");

    public static Reason FewMembers(long members, long replicas) => new(
        $"There will be {members} members for {replicas} replicas, so each partition has fewer replicas.");

    public static Reason FewZones(long zones, long replicas) =>
        new($"There will be {zones} zones for {replicas} replicas, so replicas share zones.");

    public static Reason Unreachable(string node) => new($"{node} can't be reached. The change will wait for it.");

    public static Reason LeaverUnreachable(string node) =>
        new($"{node} is to leave and can't be reached. The change will wait for it. If it will not return, declare it dead.");

    public static Reason MoverResponds(string node, string endpoint) =>
        new($"{node} still responds, but is to move to {endpoint}. It is cut off from the members unless it listens there.");

    public static Reason JoinerSilent(string node) => new(
        $"{node} is to join and has not contacted this node. The change will wait for it. Start it, or check its address.");
}
