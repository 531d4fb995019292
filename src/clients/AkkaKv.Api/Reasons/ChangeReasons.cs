namespace AkkaKv.Api.Reasons;

/// <summary>What an operator's request changed, or why it was refused.</summary>
internal static class ChangeReasons
{
    public static Reason Staged(string node) => new($"The change of {node} is staged. Commit to start it.");

    public static Reason Unstaged(string node) => new($"The staged changes of {node} are removed.");

    public static Reason DeclaredDead(string node) => new($"{node} is declared dead. The change no longer waits for it.");

    public static Reason Started() => new($"The change has started.");

    public static Reason Aborting() =>
        new($"The change is being aborted. The abort is complete once all members read from the old owners again.");

    public static Reason Aborted() => new($"The staged changes, or the change in progress, are aborted.");

    public static Reason InProgress(long epoch, string phase) =>
        new($"Another change is in progress (epoch {epoch}, {phase}). Wait until it is done, or abort it.");

    public static Reason NotStaged(string node) => new($"No change of {node} is staged. The plan lists the staged changes.");

    public static Reason NothingStaged() => new($"No change is staged. Stage one first.");

    public static Reason NothingToAbort() => new($"There is nothing to abort: no change is staged or in progress.");

    public static Reason AbortedAlready() => new($"The change is being aborted already.");

    public static Reason TooLateToAbort() => new(
        $"The change can't be aborted any more: the old owners clear their partitions. Wait until it is done, then make the opposite "
        + $"change.");

    public static Reason DeadStranger(string node) =>
        new($"{node} can't be declared dead: it is not a member before or after the change.");

    public static Reason DeadAlready(IReadOnlyList<string> nodes) => new($"Already declared dead: {nodes}.");

    public static Reason DeadButStays(string node) => new(
        $"{node} is a member after the change too, so it can't be declared dead during it. Abort the change with {node} declared dead, "
        + $"then stage its leave.");

    public static Reason MajorityDead(long members, long living) => new(
        $"After the change more than half of the {members} members must be alive to decide anything, but only {living} would be.");

    public static Reason StartAgain() => new($"Start one of them again, with an empty data directory if the old one is lost.");

    public static Reason AbortInstead() => new($"Abort the change and declare the dead nodes there.");

    public static Reason OldPlan(long epoch, long current) =>
        new($"The plan of epoch {epoch} is out of date. The current epoch is {current}. Get the plan again.");

    public static Reason NotFounded() => new($"No change is possible before the cluster is founded.");

    public static Reason SentToStranger(string node) =>
        new($"{node} is not a member and can't change the cluster. Send the request to a member.");

    public static Reason Busy(long pending) => new($"{pending} other requests are pending. Nothing was changed. Try again.");

    public static Reason Overtaken(long tries) =>
        new($"The change was proposed {tries} times, but other changes were decided first. Try again.");

    public static Reason Late(double seconds) => new($"The request was not decided within {seconds} s.");

    public static Reason NotProposed() => new($"Nothing was proposed yet, so nothing was changed.");

    public static Reason PerhapsDecided() => new($"The change may still be decided. Check the status before you try again.");
}
