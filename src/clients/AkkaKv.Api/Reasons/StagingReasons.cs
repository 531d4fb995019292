namespace AkkaKv.Api.Reasons;

/// <summary>Why a change of the members can't be staged.</summary>
internal static class StagingReasons
{
    public static Reason NoMemberLeft() => new($"At least one member must stay. To shut the cluster down, stop its nodes.");

    public static Reason AllDead() => new($"At least one member must be alive, but all are declared dead.");

    public static Reason TooManyMembers(long max, long found) => new($"A cluster has at most {max} members, but there would be {found}.");

    public static Reason ChangedTwice(string node) => new($"{node} is part of another staged change. Unstage that first.");

    public static Reason WrongMember(string node) =>
        new($"The change of {node} is invalid. A leave must not describe a member, and every other change must.");

    public static Reason NotMember(string node) => new($"{node} is not a member. The cluster's status lists the members.");

    public static Reason DeadByOtherChange(string node) => new(
        $"{node} can't be declared dead by a change of weight, zone or address. Stage its leave or its replacement.");

    public static Reason ReplacementIsMember(string found, string node) =>
        new($"{found} is a member already and can't replace {node}. Give the new node another name.");

    public static Reason SameWeight(string node, double weight) => new($"{node} has the weight {weight} already.");

    public static Reason SameZone(string node, string zone) => new($"{node} is in the zone \"{zone}\" already.");

    public static Reason AlreadyMember(string node) => new($"{node} is a member already. Give the joining node another name.");

    public static Reason TwoNames(string node, string member) => new($"A join must name one node, but {node} and {member} were found.");

    public static Reason DeadJoiner(string node) => new($"{node} can't join and be declared dead.");

    public static Reason NoAddress(string node) => new($"A move must say where the other nodes reach {node}.");

    public static Reason SameAddress(string node, string endpoint) => new($"{node} is at {endpoint} already.");

    public static Reason AddressTaken(string other, string endpoint, string node) =>
        new($"{other} is at {endpoint}. Give {node} an address of its own, or move {other} first.");

    public static Reason AlreadyStaged(string node) => new($"This change of {node} is staged already.");

    public static Reason TooManyStaged(long max) => new($"At most {max} changes may be staged. Commit them first.");

    public static Reason TooLarge(long max, long found) =>
        new($"A configuration has at most {max} bytes, but this one would have {found}. Shorten names, zones or endpoints.");
}
