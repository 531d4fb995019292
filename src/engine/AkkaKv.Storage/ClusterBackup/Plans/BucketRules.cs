using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Backup.Plans;

/// <summary>The part of the <see cref="RestorePlanner"/> for one bucket: its keys, its settings and its journal; pure.</summary>
internal sealed class BucketRules(string name, SavedBucket saved, PresentState cluster, RestoreFlags flags)
{
    // Each core evicts by its own share of the size, and keys do not spread evenly.
    private const double FillMax = 0.9;

    // A cache in good order may have been this far above its size at its backup.
    private const double OverfillMax = 1.125;

    private readonly PresentBucket _present = cluster.BucketOf(name);

    public BucketPlan Plan => new(name, WritesKeys ? saved.Keys with { Deleted = DeletesOthers ? _present.Others : 0 } : default)
    {
        DeletesOthers = DeletesOthers,
        IsJournal = IsJournal,
        Before = _present.Settings,
        During = SuspendsEviction ? After! with { EvictAboveBytes = null } : After,
        After = After,
    };

    private bool WritesKeys => flags.WritesKeysOf(name);

    private bool IsJournal => HasJournal(name, saved, _present, flags);

    private bool DeletesOthers => WritesKeys && (flags.Options.DeleteOthers || (IsJournal && flags.ReplacesJournals));

    private bool RestoresSettings => flags.Restores(BackupParts.Settings);

    // A size, a lifetime or last-write-wins deletes values, and a shorter history loses the cursors of its watchers.
    private BucketSettings? After =>
        RestoresSettings && flags.Options.DeleteOthers ? saved.Settings
        : !RestoresSettings || _present.HasKeys || saved.Settings is null ? _present.Settings
        : saved.Settings with { History = new[] { saved.Settings.History, _present.Settings?.History }.Max() };

    // The keys that are still to be deleted or replaced would push out restored ones.
    private bool SuspendsEviction => RestoresSettings && DeletesOthers && _present.HasKeys && MayEvict(After, saved, _present.Bytes);

    /// <summary>Whether keys of a journal are to change.</summary>
    public static bool HasJournal(string name, SavedBucket saved, PresentBucket present, RestoreFlags flags) => flags.WritesKeysOf(name)
        && (saved.HasJournal || (present.Marker is not null && (saved.HasKeys || flags.Options.DeleteOthers)));

    /// <summary>Whether a bucket may evict while it has the saved keys, and so many bytes beside them.</summary>
    public static bool MayEvict(BucketSettings? settings, SavedBucket saved, long bytes) =>
        (double)saved.Size.Most + bytes > settings?.EvictAboveBytes * FillMax;

    public IEnumerable<string> Refusals()
    {
        if (IsJournal && !DeletesOthers && (_present.Others > 0 || _present.Differs))
        {
            yield return $"the journal in {name} has other events than the copy, and these would be lost or mixed with it. To "
                + "replace it, repeat the command with "
                + (flags.IsImport ? "--replace-journals" : "--delete-others. To keep it, choose another bucket with --bucket");
        }

        if (IsJournal && saved.Keys.Failed > 0)
            yield return $"the journal in {name} would lack the keys that are named above. Solve their cause, or use another copy";
        if (WritesKeys && saved.Keys.Written > 0 && SizeRefusal() is { } tooSmall)
            yield return tooSmall;
        if (After == _present.Settings)
            yield break;
        if (cluster.Ring is (int n, int members) && Math.Min(_present.N ?? n, members) is var owners
            && (After?.R > owners || After?.W > owners))
            yield return $"bucket {name} is to get {TextOf(After)}, but its keys have {owners} owners. Add members, or --skip settings";
        if (cluster.IsInMemory && After?.History is not null)
            yield return $"bucket {name} is to get a history, which a store in memory cannot keep. Use a disk, or add --skip settings";
    }

    public IEnumerable<string> Steps()
    {
        if (After != _present.Settings)
            yield return $"change bucket {name} from {TextOf(_present.Settings)} to {TextOf(After)}";
        if (SuspendsEviction)
            yield return $"let bucket {name} evict nothing until its keys are restored";
        if (IsJournal)
            yield return $"stop the users of the journal in {name}, and {(DeletesOthers && _present.HasKeys ? "replace" : "write")} it";
    }

    public IEnumerable<string> Notes()
    {
        if (RestoresSettings && After != saved.Settings && (saved.HasKeys || saved.Settings is not null))
            yield return $"bucket {name} keeps {TextOf(After)}; the backup has {TextOf(saved.Settings)}. --delete-others restores that";
    }

    /// <summary>In the terms of <c>akkakv bucket set</c>.</summary>
    private static string TextOf(BucketSettings? settings)
    {
        string?[] options =
        [
            settings?.R is { } r ? $"--r {Quorums.TextOf(r)}" : null,
            settings?.W is { } w ? $"--w {Quorums.TextOf(w)}" : null,
            settings?.LastWriteWins is { } wins ? $"--lww {(wins ? "true" : "false")}" : null,
            settings?.DefaultTtl is { } ttl ? $"--ttl {DurationText.Shortest(ttl)}" : null,
            settings?.EvictAboveBytes is { } size ? $"--evict-above {size}B" : null,
            settings?.History is { } history ? $"--history {DurationText.Shortest(history)}" : null,
        ];
        return string.Join(' ', options.OfType<string>()) is { Length: > 0 } text ? $"'{text}'" : "no settings";
    }

    // A cache that gets only the keys and the size of the backup is as full as it was then.
    private string? SizeRefusal()
    {
        long staying = DeletesOthers && RestoresSettings ? 0 : _present.OtherBytes;
        bool isAsSaved = staying == 0 && After?.EvictAboveBytes == saved.Settings?.EvictAboveBytes;
        if (After?.EvictAboveBytes is not { } size
            || !(isAsSaved ? saved.Size.Least > size * OverfillMax : MayEvict(After, saved, staying)))
            return null;
        string raise = $"Raise the size with 'akkakv bucket set {name} --evict-above'";
        return $"bucket {name} would evict keys: its size is {Shown.Count(size)} bytes, and they take up to "
            + $"{Shown.Count(saved.Size.Most + staying)}. " + (isAsSaved ? $"{raise}, and add --skip settings"
                : RestoresSettings ? $"{raise}, or add --delete-others to restore the size too"
                : raise);
    }
}
