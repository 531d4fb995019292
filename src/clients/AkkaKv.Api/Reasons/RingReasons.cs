namespace AkkaKv.Api.Reasons;

/// <summary>Rules of rings and their members that were broken.</summary>
internal static class RingReasons
{
    public static Reason Epoch(long found) => new($"The epoch must be 0 or more, but is {found}.");

    public static Reason Partitions(long max, long found) =>
        new($"The number of partitions must be a power of two from 1 to {max}, but is {found}.");

    public static Reason ReplicaCount(long max, long found) => new($"The replica count must be from 1 to {max}, but is {found}.");

    public static Reason MemberCount(long max, long found) => new($"A cluster must have 1 to {max} members, but has {found}.");

    public static Reason SecondMemberCount(long max, long found) =>
        new($"The second half of a joint ring must have 1 to {max} members, but has {found}.");

    public static Reason NoName() => new($"A member has no name. Give every member one.");

    public static Reason SameName(string node) => new($"The name {node} appears more than once. Give every member another name.");

    public static Reason Weight(string node, double min, double max, double found) =>
        new($"The weight of {node} must be from {min} to {max}, but is {found}.");

    public static Reason NoZone(string node) => new($"The zone of {node} is missing. Use an empty text for none.");

    public static Reason TextLength(long max, string node) =>
        new($"Names, zones and endpoints have at most {max} bytes, but one of {node} has more. Shorten it.");

    public static Reason SameHash(string left, string right) => new(
        $"The names {left} and {right} have the same 32-bit hash, by which nodes identify members. Rename one of the two.");
}
