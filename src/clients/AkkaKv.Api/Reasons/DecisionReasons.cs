namespace AkkaKv.Api.Reasons;

/// <summary>Why the members did not decide on a configuration, or a node did not adopt one.</summary>
internal static class DecisionReasons
{
    public static Reason NoBallotLeft() => new(
        $"The voters have promised ballots that no proposal can outbid: one of them counts wrongly. Nothing more can be decided under "
        + $"this name.");

    public static Reason FewVotes(long votes, long voters, long millis, long needed) =>
        new($"{votes} of {voters} voters agreed within {millis} ms, but {needed} must agree.");

    public static Reason Silent(IReadOnlyList<string> nodes) => new($"No response from {nodes}.");

    public static Reason OtherDirectories(IReadOnlyList<string> nodes) => new($"Another data directory than the known one: {nodes}.");

    public static Reason VotesNotWritten(IReadOnlyList<string> nodes) => new($"Unable to write a vote to disk: {nodes}.");

    public static Reason Outbid() => new($"Another proposal was ahead.");

    public static Reason PerhapsDecided() => new($"The decision may still be made.");

    public static Reason Undecided(long epoch) => new($"Epoch {epoch} could not be decided.");

    public static Reason DecidedFirst(long epoch) => new($"Another change was decided first as epoch {epoch}.");

    public static Reason Unreadable(long epoch) => new(
        $"Epoch {epoch} was decided, but this node can't read it. If this node is of an older release than the others, upgrade it.");

    public static Reason CannotFollow(long decided, long current) =>
        new($"The configuration decided as epoch {decided} can't follow epoch {current}.");

    public static Reason NewsRefused(long epoch) => new($"A configuration of epoch {epoch} from another node was refused.");

    public static Reason NotWritten(string node, long epoch) =>
        new($"The store of {node} could not write the configuration of epoch {epoch}. The node retries.");
}
