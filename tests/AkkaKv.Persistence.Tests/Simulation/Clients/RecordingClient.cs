using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Layouts;
using AkkaKv.Persistence.Tests.Simulation.World;
using AkkaKv.Persistence.Tests.Storage;

namespace AkkaKv.Persistence.Tests.Simulation.Clients;

/// <summary>The real journal in one process. It makes the calls that the plugins make, and records each in the history.</summary>
internal sealed class RecordingClient
{
    /// <summary>Begins the text of each event and snapshot. The number of its call and a semicolon follow.</summary>
    public const string TextPrefix = "call-";

    private static readonly TimeSpan Refresh = TimeSpan.FromSeconds(1);

    private readonly VirtualTime _time;
    private readonly History _history;
    private readonly JournalBucket _bucket;
    private readonly FirstLayoutWriter _old;
    private readonly SnapshotStorage _storage;
    private readonly EntitySnapshots _snapshots;

    public RecordingClient(VirtualTime time, ModelStore store, History history, VirtualProcess process, LayoutOptions options)
    {
        (_time, _history, Process) = (time, history, process);
        _bucket = new JournalBucket(new ModelClient(time, store, process, Kill), JournalRig.Bucket, process.Clock, Warn)
        {
            Random = new Random(time.Random.Next()),
            Scheduler = process,
        };
        Journal = new JournalStore(_bucket, JournalRig.SmallFirst, options, CancellationToken.None);
        _old = new FirstLayoutWriter(_bucket, JournalRig.SmallFirst);
        _storage = new SnapshotStorage(_bucket);
        _snapshots = new EntitySnapshots(_storage, Journal, Journal);
    }

    public VirtualProcess Process { get; }

    public JournalStore Journal { get; }

    public List<Call> Open { get; } = [];

    public List<string> Warnings { get; } = [];

    /// <summary>The restores before it first read the journal.</summary>
    public int Restores { get; private set; }

    /// <summary>A call has failed with the advice to restart the process.</summary>
    public bool MustRestart { get; private set; }

    /// <summary>Waits for a restore that is running.</summary>
    public async Task ConnectAsync()
    {
        while (await Record.ExceptionAsync(() => _bucket.Guard.ConfirmAsync(default)) is AkkaKvException)
            await _time.SleepAsync(TimeSpan.FromMilliseconds(500));
        Restores = _bucket.Guard.RestoreId is { Length: > 0 } id ? int.Parse(id, CultureInfo.InvariantCulture) : 0;
    }

    public void Kill()
    {
        _time.Trace(Process.Name, "is killed");
        Process.Kill();
        Open.ForEach(call => call.Ended = _history.Tick());
        Open.Clear();
    }

    public Task<Append> AppendAsync(Append append, int bytes) => RunAsync(append, async () =>
    {
        int count = (int)(append.Highest - append.Lowest) + 1;
        Change change = FakeStore.Append(append.Id, append.Lowest, count, TextOf(append, bytes), append.Tags);
        append.IsOrderOpen = Journal.OrderWarning is not null;
        try
        {
            append.IsStored = await (append.PrefersLayout1 ? _old.AppendAsync(change) : Journal.AppendAsync(change));
        }
        catch (LogSealedException) when (append.PrefersLayout1)
        {
            // The last release continues with the same id, because an attempt in layout 1 may have stored the append.
            append.IsStored = await (await Journal.MigrateAsync(default)).AppendAsync(change);
        }
    });

    public Task<Read> RecoverAsync(Read read) => RunAsync(read, async () =>
    {
        read.Highest = (await Journal.HeadAsync(read.Stream, default)).Highest;
        await Journal.ReplayAsync(read.Stream, read.From, read.Highest.Value, long.MaxValue, stored => Note(read, stored));
        read.CompleteUpTo = read.Began;
    });

    /// <summary>Reads to the end, or until it has so many events.</summary>
    public Task<Read> QueryAsync(Read read, int eventsMax = int.MaxValue) => RunAsync(read, async () =>
    {
        await foreach (StoredEvent stored in Journal.QueryAsync(read.Stream, read.From, long.MaxValue, read.IsLive ? Refresh : null, default))
        {
            Note(read, stored);
            if (read.Events.Count == eventsMax)
                return;
        }

        read.CompleteUpTo = read.Began;
    });

    public Task<IdListing> ListIdsAsync(IdListing listing) => RunAsync(listing, async () =>
    {
        await foreach (StoredEvent stored in Journal.QueryAsync(StreamNames.Ids, 0, long.MaxValue, refresh: null, default))
            listing.Ids.Add(stored.PersistenceId);
    });

    public Task<Deletion> DeleteAsync(Deletion deletion, bool prefersLayout1) => RunAsync(deletion, async () =>
    {
        try
        {
            await (prefersLayout1 ? _old.DeleteAsync(deletion.Stream, deletion.To) : Journal.DeleteAsync(deletion.Stream, deletion.To));
        }
        catch (LogSealedException) when (prefersLayout1)
        {
            await Journal.DeleteAsync(deletion.Stream, deletion.To);
        }
    });

    public Task<Migration> MigrateAsync() => RunAsync(new Migration(), () => Journal.MigrateAsync(default));

    public Task<Erase> EraseAsync(Erase erase) => RunAsync(erase, async () =>
        await new Erasure(await Journal.MigrateAsync(default), _storage, default).RunAsync(erase.Ids.Select(_storage.StreamOf)));

    public Task<SnapshotSave> SaveAsync(SnapshotSave save) =>
        RunAsync(save, () => _snapshots.SaveAsync(new EntityFence(save.Id), save.SequenceNr, 0, FakeStore.PayloadOf(TextOf(save, 0)), default));

    public Task<SnapshotLoad> LoadAsync(SnapshotLoad load) => RunAsync(load, async () =>
        load.Found = await _snapshots.LoadAsync(load.Id, static _ => true, default) is { } found ? CallOf(found.Payload.Data.Span) : 0);

    public static int CallOf(ReadOnlySpan<byte> text) =>
        int.Parse(Encoding.ASCII.GetString(text[TextPrefix.Length..text.IndexOf((byte)';')]), CultureInfo.InvariantCulture);

    private static string TextOf(Call call, int bytes) => $"{TextPrefix}{call.Number};".PadRight(bytes);

    private void Note(Read read, StoredEvent stored)
    {
        read.Events.Add(new SeenEvent(CallOf(stored.Payload.Data.Span), stored.SequenceNr, stored.Offset, _history.Tick()));
        _time.Trace(Process.Name, $"#{read.Number} sees #{read.Events[^1].Append} {stored.PersistenceId} {stored.SequenceNr} at {stored.Offset}");
    }

    private void Warn(string text)
    {
        _time.Trace(Process.Name, text);
        Warnings.Add(text);
        foreach (Append append in Open.OfType<Append>())
            append.IsOrderOpen |= text.Contains("is open", StringComparison.Ordinal);
    }

    private async Task<T> RunAsync<T>(T call, Func<Task> run)
        where T : Call
    {
        _history.Calls.Add(call);
        (call.Number, call.Process, call.Restores, call.Began) = (_history.Calls.Count, Process.Name, Restores, _history.Tick());
        _time.Trace(Process.Name, $"begins {call}");
        Open.Add(call);
        Exception? failure = await Record.ExceptionAsync(run);

        // A kill in this step has ended the call already.
        if (Open.RemoveAll(open => open.Number == call.Number) == 0)
            return call;
        (call.Ended, call.HasReturned) = (_history.Tick(), failure is null);
        _time.Trace(Process.Name, $"ends {call} {failure?.Message}{(call is Append { IsRefused: true } ? "with a conflict" : "")}");
        MustRestart |= failure?.Message.Contains("Restart the process", StringComparison.Ordinal) == true;
        if (failure is not null && !MustRestart && !IsAllowed(call, failure.GetBaseException()))
            _history.Failures.Add($"{call} has failed: {failure}");
        return call;
    }

    // Queries and migrations wait during an outage, and live queries also while the store is full.
    // Other calls may meet an erasure, a deletion, or another incarnation's snapshot.
    private static bool IsAllowed(Call call, Exception cause) => call switch
    {
        not Read { IsLive: true } and not Read { IsRecovery: true } when JournalBucket.IsFull(cause) => true,
        Read { IsRecovery: false } or IdListing or Migration or Deletion => false,
        Append => cause is EventsDeletedException || cause.Message.Contains("is being erased", StringComparison.Ordinal),
        _ => cause is IOException or AkkaKvUnavailableException,
    };
}
