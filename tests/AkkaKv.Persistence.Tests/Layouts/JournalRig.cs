using System.Text;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Storage;

namespace AkkaKv.Persistence.Tests.Layouts;

/// <summary>Processes of one journal. Their background work ends with the rig, or at its deadline.</summary>
internal sealed class JournalRig(TimeSpan? lifetime = null) : IDisposable
{
    public const string Bucket = "strong:journal.akkakv";

    public static readonly JournalLayout SmallFirst = new(Slots: 4, PageBytes: 120);

    public static readonly LayoutOptions Small = new()
    {
        Logs = 4, ActiveLogs = 3, Slots = 8, TailBytes = 100, PageBytesMin = 300, PageBytesMax = 500, ChunksMax = 3, ChunkBytesMax = 450,
        IndexPause = TimeSpan.FromMilliseconds(2), PollInterval = TimeSpan.FromMilliseconds(10),
        Patience = TimeSpan.FromMilliseconds(10), IdleTime = TimeSpan.FromMilliseconds(20),
    };

    /// <summary>No timer fires, so a process does only the work that follows directly from a call.</summary>
    public static readonly LayoutOptions Untimed = Small with { IndexPause = Wait.Long, Patience = Wait.Long, IdleTime = Wait.Long };

    private readonly CancellationTokenSource _stopping = new(lifetime ?? Wait.Long);

    public FakeStore Store { get; } = new();

    public TimeProvider Clock { get; init; } = TimeProvider.System;

    public static Task FillAsync(JournalStore journal, string id, int appends, string text = "x", params string[] tags) =>
        FillAsync(journal, append => journal.AppendAsync(append), id, appends, text, tags);

    public static Task FillAsync(FirstLayoutWriter old, string id, int appends, string text = "x", params string[] tags) =>
        FillAsync(old.Reader, old.AppendAsync, id, appends, text, tags);

    /// <summary>Does all work that follows the appends so far.</summary>
    public static async Task SettleAsync(JournalStore journal) =>
        await Task.WhenAll((await journal.MigrateAsync(default)).Logs.Select(log => log.DrainAsync()));

    public static async Task EraseAsync(JournalStore journal, string id)
    {
        MultiLogStore store = await journal.MigrateAsync(default);
        await new Erasure(store, new SnapshotStorage(store.Cells.Bucket), default).RunAsync([StreamNames.Events + id]);
    }

    public JournalStore Open(Func<StrongStep, Task<KvResult<StrongResult>>>? send = null, LayoutOptions? options = null) =>
        Open(new FakeStore.Link(send ?? (step => Task.FromResult(Store.Run(step)))) { Listed = Store }, options ?? Small);

    public JournalStore Open(IStrongStore store, LayoutOptions options, Action<string>? warn = null) =>
        new(new JournalBucket(store, Bucket, Clock, warn ?? (static _ => { })), SmallFirst, options, _stopping.Token);

    /// <summary>A process that dies at its first write after these.</summary>
    public JournalStore OpenCrashing(int writes) => Open(new MortalLink(Store, writes).SendAsync, Untimed);

    /// <summary>The keys with a text in their name or value.</summary>
    public string[] KeysWith(string text) => [.. Store.Keys
        .Where(key => key.Key.Contains(text, StringComparison.Ordinal) || key.Value.Value.Span.IndexOf(Encoding.UTF8.GetBytes(text)) >= 0)
        .Select(key => key.Key)];

    public void Dispose()
    {
        if (!_stopping.IsCancellationRequested)
            _stopping.Cancel();
        _stopping.Dispose();
    }

    private static async Task FillAsync(IEventReader events, Func<Change, Task<bool>> append, string id, int appends, string text, string[] tags)
    {
        long highest = (await events.HeadAsync(StreamNames.Events + id, default)).Highest;
        for (int done = 0; done < appends; done++)
            (await append(FakeStore.Append(id, ++highest, 1, text, tags))).ShouldBeTrue();
    }
}
