using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Plans;

namespace AkkaKv.Backup.Restores;

/// <summary>A restore or an import: surveys the source and the cluster, makes a plan, and then prints it or runs it. See ADR 170.</summary>
internal sealed class PlannedRestore
{
    // For fewer keys, their reads cost less than a scan of the cluster.
    private const int ScanKeysMin = 4096;

    private readonly IBackupCluster _cluster;
    private readonly IRestoreSource _source;
    private readonly RestoreFlags _flags;
    private readonly EntryCheck _check;
    private readonly ProgressLine _progress;
    private readonly CancellationToken _stop;
    private readonly SourceSurvey _saved;
    private readonly ClusterSurvey _present;

    private PlannedRestore(
        IBackupCluster cluster, IRestoreSource source, RestoreFlags flags, EntryCheck check, ProgressLine progress, CancellationToken stop)
    {
        (_cluster, _source, _flags, _check, _progress, _stop) = (cluster, source, flags, check, progress, stop);
        (_saved, _present) = (new SourceSurvey(source, flags, check), new ClusterSurvey(cluster, source, flags, progress, stop));
    }

    /// <param name="changes">In a dry run it receives a line for each step, and for each key that would change.</param>
    /// <exception cref="AkkaKvException">The cluster stayed unavailable, or denied the access.</exception>
    /// <exception cref="BackupException">The plan is a refusal.</exception>
    public static async Task<RestoreResult> RunAsync(
        IBackupCluster cluster, IRestoreSource source, RestoreFlags flags, ProgressLine progress, Action<string> changes,
        CancellationToken stop)
    {
        WritePosition? position = flags.Options.Resume is { } text ? WritePosition.Parse(text) : null;
        var restore = new PlannedRestore(cluster, source, flags, await EntryCheck.OfAsync(cluster, progress, stop), progress, stop);
        DateTimeOffset now = await restore.NowAsync();
        SavedState saved = await restore._saved.RunAsync(now, stop);
        PresentState present = await restore._present.RunAsync(saved, restore._saved.Positions, now);
        RestorePlan plan = RestorePlanner.Plan(saved, present, flags);
        if (plan.Refusals.Count > 0)
            throw new BackupException($"{string.Join(". Also, ", plan.Refusals)}. Nothing was changed");
        foreach (string note in plan.Notes)
            progress.Announce(note);
        (KeyCounts keys, bool users) = flags.Options.DryRun
            ? (await restore.PrintAsync(plan, changes, now), false)
            : await restore.ExecuteAsync(plan, saved, present, position);
        return new RestoreResult(keys.Written, keys.Failed, keys.Expired, keys.Deleted, users, plan.Numbers.Continues);
    }

    private static IEnumerable<KeyValues> Adjusted(IEnumerable<KeyValues> entries, RestorePlan plan)
    {
        var withLifetime = plan.Buckets.Where(static one => one.During?.DefaultTtl is not null).Select(static one => one.Name).ToHashSet();
        return entries.Select(entry => plan.Numbers.Adjust(withLifetime.Contains(entry.Key.Bucket) ? entry.AsCopy() : entry));
    }

    private async Task<DateTimeOffset> NowAsync() => await _cluster.TimeAsync(_stop) ?? _progress.Time.GetUtcNow();

    private IAsyncEnumerable<EntryKey[]> OthersAsync(RestorePlan plan, DateTimeOffset now) => _flags.Options.DeleteOthers
        ? _present.OthersAsync(_flags.Options.Bucket, now)
        : plan.Buckets.Where(static one => one.DeletesOthers).ToAsyncEnumerable().SelectMany(one => _present.OthersAsync(one.Name, now));

    private async Task<KeyCounts> PrintAsync(RestorePlan plan, Action<string> changes, DateTimeOffset now)
    {
        foreach (string step in plan.Steps)
            changes(step);
        IEnumerable<KeyValues> written = Adjusted(_saved.Entries().Concat(_saved.Positions), plan).Select(entry => entry.LiveAt(now))
            .Where(static entry => !entry.IsAbsent).Select(_check.Admit).OfType<KeyValues>();
        await foreach ((string change, EntryKey key) in new EntryComparison(_cluster, _progress).ChangesAsync(written, _stop))
            changes($"{change} {key}");
        await foreach (EntryKey key in OthersAsync(plan, now).SelectMany(page => _present.FoundAsync(page)).WithCancellation(_stop))
            changes($"{EntryComparison.Delete} {key}");
        return plan.Counts;
    }

    // Numbers, users and settings precede the keys: no stale version matches those, no revoked login reads them, no old size evicts them.
    private async Task<(KeyCounts Keys, bool Users)> ExecuteAsync(
        RestorePlan plan, SavedState saved, PresentState present, WritePosition? position)
    {
        (var state, var journals) = (new StateWriter(_cluster, _progress, _stop), new JournalFence(_cluster.Store, _progress));
        (var writer, var sequences) = (new EntryWriter(_cluster, _check, _progress), new EntryWriter(_cluster, _check, _progress));
        if (position is not null)
            await writer.RequirePositionAsync(Adjusted(_saved.Entries(), plan), position, _stop);
        foreach (string step in plan.Steps)
            _progress.Announce($"plan: {step}");
        (string Name, JournalMarker? Marker)[] closed =
            [.. plan.Buckets.Where(static one => one.IsJournal).Select(one => (one.Name, present.BucketOf(one.Name).Marker))];
        bool users, mayBeOutdated = !_flags.ReplacesAll && Array.Exists(closed, static one => one.Marker is not null);
        try
        {
            if (mayBeOutdated)
            {
                await journals.CloseAsync(closed, _stop);
                await RequirePlanAsync(saved);
            }

            foreach (SavedOrigin origin in plan.Numbers.Raised)
                await state.RaiseFloorsAsync(origin, _flags.Options.TicketsFrom);
            users = plan.RestoresUsers && await state.RestoreUsersAsync(_source.Users!);
            await state.BeginSettingsAsync(plan.Buckets);
        }
        catch (Exception failure) when (failure is BackupException or AkkaKvException)
        {
            await journals.OpenAsync(isChanged: false, _stop);
            throw;
        }

        if (plan.Numbers.Raised.Count > 0)
            await sequences.WriteFewAsync(_saved.Sequences.Select(entry => plan.Numbers.Adjust(entry)), _stop);
        if (!mayBeOutdated)
            await journals.CloseAsync(closed, _stop);
        await WriteKeysAsync(writer, plan, position);
        await state.EndSettingsAsync(plan.Buckets);

        KeyCounts done = writer.Counts + new KeyCounts(Failed: sequences.Counts.Failed);
        await OpenAsync(journals, plan, isWhole: done.Failed <= plan.Counts.Failed);
        if (position is null && plan.Counts is var planned && done != planned)
        {
            _progress.Announce($"the plan was to write {Shown.Count(planned.Written)} keys and to delete {Shown.Count(planned.Deleted)}. "
                + "Since then, values have expired, clients have written, or the cluster has refused keys");
        }

        return (done, users);
    }

    // Until a running process notices the new marker of its journal, it may append, or store an offset.
    private async Task RequirePlanAsync(SavedState saved)
    {
        PresentState later = await _present.RunAsync(saved, _saved.Positions, await NowAsync());
        if (RestorePlanner.Plan(saved, later, _flags).Refusals is [var refusal, ..])
            throw new BackupException($"{refusal}. Nothing was changed");
    }

    // A running projection continues from its position as soon as that changes. Keys that changed later would undo its writes.
    private async Task WriteKeysAsync(EntryWriter writer, RestorePlan plan, WritePosition? position)
    {
        IReadOnlySet<EntryKey>? present = plan.Counts.Written > ScanKeysMin && _source.Repeated is { } repeated
            ? (await PresentKeys.ScanAsync(_cluster.Scanner, _flags.Options.Bucket, _stop))?.Concat(repeated).ToHashSet()
            : null;
        await writer.WriteAsync(Adjusted(_saved.Entries(), plan), position, present, _stop);
        List<EntryKey> otherPositions = [];
        await foreach (EntryKey[] page in OthersAsync(plan, await NowAsync()).WithCancellation(_stop))
        {
            otherPositions.AddRange(page.Where(static key => key.Bucket == Projections.Bucket));
            await writer.DeleteAsync(page.Where(static key => key.Bucket != Projections.Bucket), _stop);
            _progress.Update($"deleted {Shown.Count(writer.Counts.Deleted)} other keys");
        }

        await writer.FenceAsync(plan.Numbers.Continues ? _saved.Fences : [], _stop);
        await writer.WriteFewAsync(Adjusted(_saved.Positions, plan), _stop);
        await writer.DeleteAsync(otherPositions, _stop);
    }

    // An actor whose head is missing would recover empty. No key that the plan has named as failed is of a journal.
    private async Task OpenAsync(JournalFence journals, RestorePlan plan, bool isWhole)
    {
        if (isWhole)
            await journals.OpenAsync(isChanged: true, _stop);
        foreach (BucketPlan bucket in plan.Buckets.Where(static one => StrongNames.IsStrong(one.Name)))
        {
            if (bucket.IsJournal && !isWhole)
                _progress.Announce($"the journal in {bucket.Name} stays closed until it is restored or imported without failed keys");
            else if (!bucket.IsJournal && bucket.Counts.Written > 0)
                await journals.RequireUnusedAsync(bucket.Name, _stop);
        }
    }
}
