namespace AkkaKv.Api.Reasons;

/// <summary>Rules of configurations and of their succession that were broken.</summary>
internal static class ConfigurationReasons
{
    public static Reason Epoch(long max, long found) => new($"The epoch must be 1 to {max}, but is {found}.");

    public static Reason RingEpoch(long max, long found) => new($"The ring's epoch must be from 1 to {max}, but is {found}.");

    public static Reason Phase(long found) => new($"The phase must be 0 to 3, but is {found}.");

    public static Reason NextMembers(string phase) =>
        new($"There must be next members if and only if a change is in progress. The phase is {phase}.");

    public static Reason StagedDuringChange() => new($"No change may be staged while another one is in progress.");

    public static Reason AbortedPhase(string phase) =>
        new($"An aborted change must be in the phase write-both-read-old or write-new, but is in {phase}.");

    public static Reason StagedCount(long max, long found) => new($"At most {max} changes may be staged, but {found} are.");

    public static Reason MemberOrder(string node) => new($"Members must be ordered by name, but {node} is not.");

    public static Reason DeadOrder(string node) => new($"Members declared dead must be ordered by name, but {node} is not.");

    public static Reason DeadStranger(string node) => new($"{node} is declared dead but is not a member before or after the change.");

    public static Reason DeadWithoutChange() => new($"A member may be declared dead only during a change.");

    public static Reason ChangeKind(long found) => new($"The kind of a change must be 0 to 6, but is {found}.");

    public static Reason ChangeWithoutNode(long max) => new($"A change must name a node in 1 to {max} bytes.");

    public static Reason NextEpoch(long before, long found) =>
        new($"Epoch {before} must be followed by the next one, but {found} was found.");

    public static Reason SizesChanged() => new($"The number of partitions must never change.");

    public static Reason NotFounded() => new($"A cluster without an id must be founded before anything else.");

    public static Reason ClusterIdChanged() => new($"The cluster's id must never change.");

    public static Reason SecretStep() => new($"The cluster must get its secret once, at level 5, without any other change.");

    public static Reason WrongEnd() => new($"A change must end with the next members as members, without any other change.");

    public static Reason SameRingEpoch(string before, string after) =>
        new($"The ring of {before} must have a new epoch when it becomes that of {after}.");

    public static Reason SeveralChanges() => new(
        $"One epoch must change one thing: the staged changes, the members declared dead, the data directories, or the leases.");

    public static Reason NewRingEpoch(long epoch, long found) =>
        new($"A new ring must have the epoch of its configuration, {epoch}, but has {found}.");

    public static Reason WrongPhase(string after, string before) =>
        new($"A configuration in phase {after} can't follow one in phase {before}.");

    public static Reason Formats(long max, long active, long required) =>
        new($"The format levels must be 1 to {max} and fit the ring's epoch, but {active} is active and {required} is required.");

    public static Reason FormatStep() =>
        new($"The format level must only rise, in two epochs of its own, while no change of the members is staged or running.");

    public static Reason OtherCluster() => new($"It belongs to another cluster.");

    public static Reason OtherPartitions(long found, long own) =>
        new($"It has {found} partitions and this node has {own}, and the number can't change.");

    public static Reason OtherRing() =>
        new($"It has another ring in the same epoch. Set the same members, weights and zones on every node.");

    public static Reason Unconfirmed(long epochs) =>
        new($"It is {epochs} epochs ahead, which too few members have confirmed. This node asks them.");
}
