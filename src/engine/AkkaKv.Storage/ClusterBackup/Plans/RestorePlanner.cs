using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Strong;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Backup.Plans;

/// <summary>Decides all that a restore or an import does; pure. See ADR 170.</summary>
internal static class RestorePlanner
{
    public static RestorePlan Plan(SavedState saved, PresentState present, RestoreFlags flags)
    {
        BucketRules[] rules =
        [
            .. saved.Buckets.Keys.Union(present.Buckets.Keys).Where(flags.Covers).Order(StringComparer.Ordinal)
                .Select(name => new BucketRules(name, saved.BucketOf(name), present, flags)),
        ];
        var plan = new RestorePlan(
            NumbersOf(saved, present, flags), flags.RestoresUsers && saved.HasUsers, [.. rules.Select(static bucket => bucket.Plan)]);
        return plan with
        {
            Refusals =
            [
                .. RefusalsOfFlags(saved, flags), .. RefusalsOfNumbers(plan.Numbers, saved, present, flags),
                .. RefusalsOfGaps(plan, saved, flags),
                .. RefusalsOfState(plan, present, flags), .. rules.SelectMany(static bucket => bucket.Refusals()),
            ],
            Steps = [.. StepsOf(plan, saved), .. rules.SelectMany(static bucket => bucket.Steps())],
            Notes = [.. NotesOf(plan, saved, present, flags), .. rules.SelectMany(static bucket => bucket.Notes())],
        };
    }

    // Lines that name no cluster are of another one if this one is empty.
    private static NumberPlan NumbersOf(SavedState saved, PresentState present, RestoreFlags flags)
    {
        IReadOnlyList<SavedOrigin> origins = flags.RaiseNumbers && saved.Origins.Count == 0 ? [SavedOrigin.Unknown] : saved.Origins;
        SavedOrigin[] others = [.. origins.Where(origin => origin.ClusterId is not { Length: > 0 } id || id != present.ClusterId)];
        return others.Length > 0 && flags.Restores(BackupParts.Numbers)
            ? new NumberPlan(others, Continues: true, flags.Options.SequenceGap)
            : new NumberPlan([], Continues: origins.Count > 0 && others.Length == 0, SequenceGap: 0);
    }

    private static IEnumerable<string> RefusalsOfFlags(SavedState saved, RestoreFlags flags)
    {
        RestoreOptions options = flags.Options;
        if (options.SequenceGap < 0)
            yield return $"--sequence-gap must be at least 0; found {options.SequenceGap}";
        if (options is { DryRun: true, Resume: not null })
            yield return "a dry run compares all keys, so it cannot be resumed. Leave --resume out";
        if (options.DeleteOthers && !flags.Restores(BackupParts.Keys))
            yield return "--skip keys and --delete-others contradict each other. Leave one out";
        if (flags.RaiseNumbers && !flags.Restores(BackupParts.Numbers))
            yield return "--skip numbers and --raise-numbers contradict each other. Leave one out";
        if (options.DeleteOthers && saved.LeftOutNodes is { Count: > 1 } nodes)
            yield return $"without {string.Join(", ", nodes)} the backup may lack keys, which --delete-others would delete. Leave that out";
        if (flags.Restores(BackupParts.Keys) && (options.Bucket is not null || options.DeleteOthers)
            && !saved.Buckets.Any(bucket => flags.Covers(bucket.Key) && bucket.Value.HasKeys))
            yield return $"the backup has no keys{(options.Bucket is null ? "" : $" in bucket '{options.Bucket}'")}";
    }

    private static IEnumerable<string> RefusalsOfNumbers(NumberPlan numbers, SavedState saved, PresentState present, RestoreFlags flags)
    {
        if (numbers.Raised.Count == 0)
            yield break;
        if (numbers.Raised.Any(static origin => origin.ClusterId is null) && !present.IsEmpty && !flags.RaiseNumbers)
        {
            yield return "the file is from an export, but does not name its cluster. If that is another one, ids and fencing tokens could "
                + "repeat: add --raise-numbers. If it is this one, add --skip numbers";
        }

        long lowest = Math.Max(1, numbers.Raised.Max(static origin => origin.Numbers.Counter));
        if (flags.Options.TicketsFrom is { } ticket && ticket < lowest)
            yield return $"tickets and increments must continue at {lowest} or above, which the old cluster has reserved; found {ticket}";
        if (saved.BucketOf(HiLoSequences.Bucket).Keys.Failed > 0)
            yield return "a HiLo sequence cannot be restored, so its numbers would repeat. Use another copy, or add --skip numbers";
    }

    private static IEnumerable<string> RefusalsOfGaps(RestorePlan plan, SavedState saved, RestoreFlags flags)
    {
        if (flags.Options.Partial)
            yield break;
        if (plan.Counts.Failed > 0 || saved.HasForeignData)
            yield return "the data that is named above cannot be restored. Solve its cause, or add --partial to leave it out";
        if (saved.MayLackKeys && plan.Counts.Deleted > 0)
        {
            yield return $"{Shown.Count(plan.Counts.Deleted)} keys would be deleted, but the copy is not whole, and may have missed them. "
                + "Use a whole copy, or add --partial";
        }
    }

    private static IEnumerable<string> RefusalsOfState(RestorePlan plan, PresentState present, RestoreFlags flags)
    {
        if (plan.RestoresUsers && present.UsersRefusal is { } refusal)
            yield return $"users, roles, tokens and revocations cannot be restored. {refusal.Detail} Solve that, or add --skip users";

        if (present.StrayOffsets.Count > 0)
        {
            yield return $"a journal would be replaced, while the offsets {string.Join(", ", present.StrayOffsets)} stay, so their "
                + "projections could skip events and keep those that are taken back. Stop them, and " + (flags.IsImport
                    ? "delete these keys and all that the projections have written"
                    : $"first restore their buckets and {Projections.Bucket} with --delete-others. Or leave --bucket out");
        }

        // Which buckets a projection writes is unknown, so any strong key that stays may hold the effects of later events.
        string[] staying =
        [
            .. present.Buckets.Where(bucket => StrongNames.IsStrong(bucket.Key) && bucket.Value is { Others: > 0, Marker: null })
                .Select(static bucket => bucket.Key).Except([HiLoSequences.Bucket, Projections.Bucket]).Order(StringComparer.Ordinal),
        ];
        if (present.MovedOffsets > 0 && !flags.Options.DeleteOthers && staying.Length > 0)
        {
            yield return $"offsets in {Projections.Bucket} would go back, while newer keys stay in {string.Join(", ", staying)}, so a "
                + "projection could count events twice. " + (flags.IsImport
                    ? $"Stop the projections, and empty {Projections.Bucket} and the buckets that they write"
                    : "Restore all buckets with --delete-others, or choose another bucket with --bucket");
        }
    }

    private static IEnumerable<string> StepsOf(RestorePlan plan, SavedState saved)
    {
        if (plan.Numbers.Raised.Count > 0)
            yield return "raise versions, fencing tokens and ids above those of the old cluster";
        if (plan.Numbers.Raised.Count > 0 && saved.BucketOf(HiLoSequences.Bucket).Keys.Written is > 0 and var sequences)
            yield return $"continue {Shown.Count(sequences)} HiLo sequences after a gap of {Shown.Count(plan.Numbers.SequenceGap)}";
        if (plan.RestoresUsers)
            yield return "restore the revocations, and the users if the cluster is new";
    }

    private static IEnumerable<string> NotesOf(RestorePlan plan, SavedState saved, PresentState present, RestoreFlags flags)
    {
        if (saved.LeftOutNodes.Count > 0)
            yield return $"writes that only {string.Join(", ", saved.LeftOutNodes)} had are not restored";
        if (flags.RestoresUsers && !saved.HasUsers && present.UsersRefusal is null)
            yield return "warning: the backup has no users, roles, tokens or revocations. The cluster keeps its own";
        if (flags.Options.Bucket is not null && saved.Origins.Any(origin => origin.ClusterId != present.ClusterId))
            yield return "--bucket restores no users and no revocations. For those, restore with --skip keys";
        if (flags.Options.Bucket is not null && plan.Buckets.Any(static bucket => bucket.IsJournal || bucket.Name == Projections.Bucket))
            yield return $"a journal, {Projections.Bucket} and the buckets of its projections belong together. Restore each of them";
    }
}
