using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Layouts;

/// <summary>What one process knows of its journal's layout. It only advances, and may skip stages.</summary>
internal enum MigrationStage
{
    Unread,

    /// <summary>No copy of a seal was found. The journal has layout 1, or is empty.</summary>
    Unsealed,

    /// <summary>The streams have all entries of layout 1, and all calls use layout 2.</summary>
    Sealed,

    /// <summary>The old log has no events any more, and the query of all events lists them.</summary>
    Finished,
}

/// <summary>Finds a journal's layout, and migrates it. Any process may finish what another has begun. See ADR 115.</summary>
internal sealed class LayoutSwitch
{
    private const string DoneKey = "layout/done";
    private const string AwaitedStep = "finished the journal's migration";

    private readonly Lock _gate = new();
    private readonly JournalBucket _bucket;
    private readonly JournalLayout _first;
    private readonly LayoutOptions _options;
    private readonly CancellationToken _stopping;
    private readonly SharedJob _opening;
    private readonly SharedJob _sealing;
    private readonly SharedJob _finishing;
    private readonly Lazy<Task> _backgroundFinish;
    private FirstLayoutReader? _old;
    private MultiLogStore? _new;
    private volatile MigrationStage _stage;

    public LayoutSwitch(JournalBucket bucket, JournalLayout first, LayoutOptions options, CancellationToken stopping)
    {
        (_bucket, _first, _options, _stopping) = (bucket, first, options, stopping);
        (_opening, _sealing, _finishing) = (bucket.Share(OpenAsync), bucket.Share(SealAsync), bucket.Share(FinishAsync));
        _backgroundFinish = new Lazy<Task>(() => bucket.Scheduler.RunAsync(FinishOrWarnAsync, stopping));
    }

    /// <summary>Null until a call has found layout 2.</summary>
    public MultiLogStore? Migrated => _new;

    /// <summary>Layout 1 may have been sealed since, which its calls report.</summary>
    public async ValueTask<IEventReader> ForReadAsync(CancellationToken cancellation)
    {
        if (_stage == MigrationStage.Unread)
            await _opening.JoinAsync().WaitAsync(cancellation);
        return (IEventReader?)_new ?? _old!;
    }

    /// <summary>Gives the journal layout 2. The steps that a write need not wait for follow in the background.</summary>
    public async ValueTask<MultiLogStore> ForWriteAsync(CancellationToken cancellation)
    {
        MultiLogStore store = await SwitchAsync(cancellation);

        // Also if another process has sealed the log, because that one may have died since.
        _ = _backgroundFinish.Value;
        return store;
    }

    /// <summary>Makes all steps that are still missing.</summary>
    public async Task<MultiLogStore> MigrateAsync(CancellationToken cancellation)
    {
        MultiLogStore store = await SwitchAsync(cancellation);
        if (_stage < MigrationStage.Finished)
            await _finishing.JoinAsync().WaitAsync(cancellation);
        return store;
    }

    /// <summary>Follows a seal that a read has met. A user who may only read waits for a writer.</summary>
    public async Task<MultiLogStore> FollowAsync(CancellationToken cancellation)
    {
        try
        {
            return await SwitchAsync(cancellation);
        }
        catch (AkkaKvAccessException)
        {
            await ReadOnlyWait.UntilAsync(() => HasSealAsync(cancellation), AwaitedStep, _bucket, _options, cancellation);
            return _new!;
        }
    }

    /// <summary>Migrates, because layout 1 has no index of all events. A user who may only read waits for a writer.</summary>
    public async Task<MultiLogStore> ForAllEventsAsync(CancellationToken cancellation)
    {
        try
        {
            return await MigrateAsync(cancellation);
        }
        catch (AkkaKvAccessException)
        {
            await ReadOnlyWait.UntilAsync(HasFinishedAsync, AwaitedStep, _bucket, _options, cancellation);
            return _new!;
        }

        async Task<bool> HasFinishedAsync() => await HasSealAsync(cancellation) && await UnfinishedAsync(_new!) is null;
    }

    // The cell that records the end of the migration, while it is absent. A journal that was empty at its seal needs none.
    private static async Task<Stored<LogPosition>?> UnfinishedAsync(MultiLogStore store) =>
        store.Seal.Number > 1 && await store.Cells.GetAsync<LogPosition>(DoneKey) is { Exists: false } done ? done : null;

    private static string KeyOf(int copy) => $"layout/{copy}";

    private CommitLog OldLog() => new(_bucket, new StreamStore(_bucket, _first.PageBytes), _first.Slots, _stopping);

    private void Use(LogEntry seal)
    {
        Interlocked.CompareExchange(ref _new, new MultiLogStore(_bucket, seal, _options, _stopping), null);
        Invariant.Require(_new.Seal.Number == seal.Number, "a journal has one seal", (_new.Seal.Number, seal.Number));
        Become(MigrationStage.Sealed);
    }

    private void Become(MigrationStage stage)
    {
        Invariant.Require(stage >= MigrationStage.Sealed ? _new is not null : _old is not null, "a stage has its layout", stage);
        lock (_gate)
            _stage = stage > _stage ? stage : _stage;
    }

    // Seals layout 1, or follows its seal.
    private async ValueTask<MultiLogStore> SwitchAsync(CancellationToken cancellation)
    {
        if (await ForReadAsync(cancellation) is MultiLogStore store)
            return store;
        try
        {
            await _sealing.JoinAsync().WaitAsync(cancellation);
        }
        catch (Exception full) when (JournalBucket.IsFull(full))
        {
            // A full store also refuses the steps that another process has made already.
            if (!await HasSealAsync(cancellation))
                throw;
        }

        return _new!;
    }

    private async Task<bool> HasSealAsync(CancellationToken cancellation)
    {
        await _opening.NextAsync().WaitAsync(cancellation);
        return _new is not null;
    }

    private async Task OpenAsync()
    {
        Versioned<LogEntry> seal = await Waiting.AnyCopyAsync(
            JournalMarker.Copies, (copy, cancellation) => _bucket.GetAsync<LogEntry>(KeyOf(copy), cancellation), _bucket.Clock, _stopping);
        if (seal.Version == 0)
        {
            _old ??= new FirstLayoutReader(_bucket, _first, _stopping);
            Become(MigrationStage.Unsealed);
            return;
        }

        // The markers are older than the seal, unless an import from a stream has not reached them yet.
        await _bucket.Guard.RequireMarkerAsync(_stopping);
        Use(seal.Value);
    }

    private async Task SealAsync()
    {
        await _bucket.Guard.MarkAsync(_stopping);
        LogEntry seal;
        try
        {
            seal = await OldLog().SealAsync();
        }
        catch (LogSealedException)
        {
            // Another process already writes streams, so the last checkpoint is complete now.
            seal = await OldLog().SealAsync();
        }

        await _bucket.ForEachAsync(
            Enumerable.Range(0, JournalMarker.Copies), copy => _bucket.SwapAsync(KeyOf(copy), 0, seal, _stopping));
        Use(seal);
    }

    private async Task FinishAsync()
    {
        MultiLogStore store = _new!;
        if (await UnfinishedAsync(store) is { } done)
        {
            await OldLog().ClearAsync(store.Seal);
            await new AllEventsIndex(store).ListEarlierAsync(_stopping);
            await store.Cells.SwapAsync(done.Cell, done.Value);
        }

        Become(MigrationStage.Finished);
    }

    private async Task FinishOrWarnAsync()
    {
        try
        {
            await _finishing.JoinAsync();
        }
        catch (Exception failure) when (failure is not (OperationCanceledException or OutOfMemoryException))
        {
            _bucket.WarnNow($"The migration of {_bucket.Name} has not finished, which delays no actor. {failure.Message} "
                + "The next process that writes, MigrateAsync or a query of all events continues it.");
        }
    }
}
