using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Node.Watching;

namespace AkkaKv.Node.Tests.Watching;

/// <summary>The feeds of two nodes over the logs of three. Each batch passes through the codec.</summary>
public sealed class EventFeedTests : IEventCluster, IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly WatchQuery All = new("b") { Wait = Patience };

    private readonly ConcurrentDictionary<string, EventLog?> _logs = new();
    private readonly ConcurrentQueue<Exception> _failures = new();
    private readonly EventFeed[] _feeds;
    private volatile string[] _members = ["x", "y", "z"];

    public EventFeedTests()
    {
        _feeds = [new(this, TimeProvider.System), new(this, TimeProvider.System)];
        Array.ForEach(_members, Restart);
    }

    public long BufferBytesMax { get; set; } = 1 << 20;

    (ulong Epoch, IReadOnlyList<string> Names) IEventCluster.Members => (1, _members);

    [Fact]
    public void A_page_of_long_keys_is_bounded_in_bytes()
    {
        (EventCopies copies, EventBuffer buffer) = (new(), new(new LogPosition(1, 0)));
        copies.Sources["x"] = new EventSource("x") { Buffer = buffer, Head = buffer.End };
        WatchCursor cursor = copies.Now();
        for (int count = 0; count < 1000; count++)
            buffer.Add(new KeyEvent(KeyEventKind.Put, new EntryKey("b", new byte[1024])), long.MaxValue);
        copies.Read(All, ref cursor)!.Sum(EventBuffer.BytesOf).ShouldBeInRange(64 << 10, 130 << 10);
    }

    // With small buffers, watchers fall behind. A page with a gap must then begin with the notice.
    [Theory]
    [InlineData(1, 1 << 24, false)]
    [InlineData(2, 20_000, true)]
    public async Task Watchers_that_change_their_node_get_every_write_once_or_a_notice(int seed, int bufferBytes, bool losesSome)
    {
        const int Writes = 3000;
        BufferBytesMax = bufferBytes;
        string start = (await PollAsync(All)).Cursor;
        Task<int>[] watchers = [.. new[] { "x", "y", "z", "x" }.Select((node, number) => Task.Run(() => FollowAsync(node, number)))];

        for (int number = 0; number < Writes; number++)
            Array.ForEach(_members, node => Write(node, $"{node}{number}"));
        while (watchers.Any(watcher => !watcher.IsCompleted))
        {
            Array.ForEach(_members, node => Write(node, $"{node}end"));
            await PollAsync(All with { Cursor = (await PollAsync(All)).Cursor, Wait = TimeSpan.FromMilliseconds(20) });
        }

        ((await Task.WhenAll(watchers)).Sum() > 0).ShouldBe(losesSome, $"seed {seed}");

        async Task<int> FollowAsync(string node, int number)
        {
            (Random random, int? next, int losses) = (new(seed + number), 0, 0);
            for (WatchQuery query = All with { Prefix = new[] { (byte)node[0] }, Cursor = start }; ;)
            {
                KeyEventPage page = await PollAsync(query, random.Next(2));
                foreach (string? name in page.Events.Select(one => one.Key?.NameText[1..]))
                {
                    if (name is not null && next is not null)
                        name.ShouldBe(next == Writes ? "end" : $"{next}", $"seed {seed}");
                    if (name == "end")
                        return losses;
                    (next, losses) = name is null ? (null, losses + 1) : ((int?)int.Parse(name) + 1, losses);
                }

                query = query with { Cursor = page.Cursor };
            }
        }
    }

    [Fact]
    public async Task A_silent_node_is_named_and_its_events_follow_when_it_responds()
    {
        string cursor = (await PollAsync(All)).Cursor;
        EventLog cutOff = _logs["y"]!;
        _logs["y"] = null;
        (cursor, _) = await UntilAsync(cursor, page => page.MissingNodes is ["y"]);
        cutOff.Record(KeyEventKind.Delete, EntryKey.FromText("b", "late"), NodeErrors.NoResponse("", isRead: false));

        _logs["y"] = cutOff;

        (await UntilAsync(cursor, page => page.Events.Count > 0)).Events
            .ShouldBe([new KeyEvent(KeyEventKind.Delete, EntryKey.FromText("b", "late")) { IsIndeterminate = true }]);
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("join")]
    [InlineData("leave")]
    public async Task A_change_of_the_logs_is_reported_as_a_loss_and_the_watch_continues(string change)
    {
        string cursor = (await PollAsync(All)).Cursor;
        Restart(change == "join" ? "w" : "y");
        _members = change switch { "join" => [.. _members, "w"], "leave" => ["x", "z"], _ => _members };

        (cursor, IReadOnlyList<KeyEvent> events) = await UntilAsync(cursor, page => page.Events.Count > 0);
        events.ShouldBe([new KeyEvent(KeyEventKind.Lost)]);
        cursor = (await PollAsync(All with { Cursor = cursor, Wait = TimeSpan.Zero })).Cursor;
        Write("x", "next");

        (await UntilAsync(cursor, page => page.Events.Count > 0)).Events.ShouldHaveSingleItem().Tag.ShouldBe("next");
    }

    [Fact]
    public async Task A_cursor_with_any_character_changed_is_refused()
    {
        string cursor = (await PollAsync(All)).Cursor;
        for (int at = 0; at < cursor.Length - 1; at++)
        {
            string damaged = cursor[..at] + (cursor[at] == 'A' ? 'B' : 'A') + cursor[(at + 1)..];
            (await _feeds[0].PollAsync(All with { Cursor = damaged }, default))!.Value.Error!.Code.ShouldBe(KvErrorCode.InvalidContext);
        }
    }

    public void Dispose()
    {
        _members = [];
        _failures.ShouldBeEmpty();
    }

    async Task<EventBatch?> IEventCluster.PullAsync(string node, LogPosition position) => _logs[node] is { } log
        && await log.PullAsync(EventCodec.DecodePull(EventCodec.EncodePull(position))!.Value) is var batch && _logs[node] == log
            ? EventCodec.DecodeBatch(EventCodec.Encode(batch))
            : null;

    void IEventCluster.Fail(Exception cause) => _failures.Enqueue(cause);

    private void Restart(string node) => _logs[node] = new EventLog(() => BufferBytesMax, TimeProvider.System);

    private void Write(string node, string name) =>
        _logs[node]!.Record(KeyEventKind.Put, EntryKey.FromText("b", name), new WriteReceipt(name, null, 1, null));

    private async Task<KeyEventPage> PollAsync(WatchQuery query, int feed = 0) => (await _feeds[feed].PollAsync(query, default))!.Value.Value;

    private async Task<(string Cursor, IReadOnlyList<KeyEvent> Events)> UntilAsync(string cursor, Func<KeyEventPage, bool> holds)
    {
        using var patience = new CancellationTokenSource(Patience);
        KeyEventPage page;
        do
        {
            page = (await _feeds[0].PollAsync(All with { Cursor = cursor, Wait = TimeSpan.FromSeconds(1) }, patience.Token))!.Value.Value;
            cursor = page.Cursor;
        }
        while (!holds(page));
        return (cursor, page.Events);
    }
}
