namespace AkkaKv.Api.Reasons;

/// <summary>Rules of the leases of worker numbers that were broken.</summary>
internal static class LeaseReasons
{
    public static Reason EpochCount(long max, long ringEpoch, long found) =>
        new($"There must be 0 to {max} lease epochs since the ring's epoch {ringEpoch}, but there are {found}.");

    public static Reason EpochsWithoutLeases() => new($"A configuration with lease epochs must have leases.");

    public static Reason Removed() => new($"Leases of worker numbers must never be removed.");

    public static Reason LayoutChanged(string before, string found) =>
        new($"The id layout must never change. It was {before}, but {found} was found.");

    public static Reason FloorDecreased() => new($"The floor, after which unlisted numbers may be leased, must never decrease.");

    public static Reason RemovedEarly(long worker) =>
        new($"The lease of worker number {worker} may be removed only when the floor is not before its end.");

    public static Reason BeginBeforeFloor(long worker, long floor, long found) =>
        new($"The lease of worker number {worker} must not begin before {floor}, but begins at {found}.");

    public static Reason Shortened(long worker) => new($"The lease of worker number {worker} must only be extended.");

    public static Reason Overlap(long worker, string after, string before) =>
        new($"The lease of worker number {worker} to {after} must begin after its lease to {before}.");

    public static Reason WorkerCount(long max, long found) => new($"There must be 1 to {max} worker numbers, but {found} were found.");

    public static Reason LayoutLength(long max) => new($"The text of an id layout must have 1 to {max} bytes.");

    public static Reason FloorNegative() => new($"The floor of leases must not be before 1970.");

    public static Reason LeaseCount(long max, long found) => new($"At most {max} leases may be listed, but {found} are.");

    public static Reason Order(long worker) =>
        new($"Leases must be ordered by worker number, one for each number. That of {worker} is not.");

    public static Reason Worker(long max, long found) => new($"A worker number must be 0 to {max}, but is {found}.");

    public static Reason NoHolder(long worker) => new($"The lease of worker number {worker} must name a node and its data directory.");

    public static Reason EndBeforeBegin(long worker, long begin, long end) =>
        new($"The lease of worker number {worker} must end after it begins. It begins at {begin} and ends at {end}.");
}
