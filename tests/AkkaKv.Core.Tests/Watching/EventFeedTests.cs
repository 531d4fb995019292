using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Tests.Watching;

public sealed class EventFeedTests
{
    private static readonly WatchQuery All = new("b");
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(20);

    private static readonly WatchOptions Options = new(8 << 20, TimeSpan.FromSeconds(1))
    {
        FeedLifetime = TimeSpan.FromSeconds(10), LogLifetime = TimeSpan.FromSeconds(20),
    };

    private readonly TestWorld _world = new(watches: Options);

    public EventFeedTests()
    {
        SetPeers(_world.Nodes);
        _world.Adopt(_world.Topology with { Epoch = 2, OwnersEpoch = 1 });
    }

    [Fact]
    public void A_watcher_that_changes_its_node_gets_every_write_once_in_bounded_pages()
    {
        WatchResponse page = Poll(null);
        string[] names = [.. Enumerable.Range(0, 1000).Select(number => $"{number}".PadLeft(1024))];
        Write(1, names);

        var seen = new List<string>();
        for (int turn = 0; (page = Poll(page.Cursor, turn % 3)).Events.Count > 0; turn++)
        {
            page.Events.Sum(EventBuffer.BytesOf).ShouldBeLessThan(Options.PageBytesMax);
            seen.AddRange(NamesOf(page));
        }

        seen.ShouldBe(names);
    }

    [Fact]
    public void A_write_wakes_only_the_polls_of_its_key_and_they_outlast_an_overflow()
    {
        WatchCursor cursor = Poll(null).Cursor!;
        WatchQuery[] queries = [Of("k1", true), Of("k", false), Of("k", false) with { Bucket = null }, Of("k", true), new("other")];
        ulong[] calls = [.. queries.Select(query => Ask(query, cursor))];
        for (int round = 0; round < 4; round++)
            Write(1, [.. Enumerable.Repeat("x", 2000)]);

        Write(1, "k1");

        calls.Select(call => _world.Reply<WatchResponse>(call) is { } page ? NamesOf(page).Single() : "").ShouldBe(["k1", "k1", "k1", "", ""]);

        static WatchQuery Of(string prefix, bool isExact) => All with { Prefix = Encoding.ASCII.GetBytes(prefix), IsExact = isExact };
    }

    [Fact]
    public void Many_polls_are_served_in_several_turns()
    {
        WatchCursor cursor = Poll(null).Cursor!;
        ulong[] calls = [.. Enumerable.Range(0, 2000).Select(_ => Ask(All, cursor))];
        _world.Advance(Moment);
        _world.Post(LogOf(1), WriteOf("k"));
        _world.Run();
        Served().ShouldBeInRange(1, 400);
        _world.Advance(Moment);
        Served().ShouldBe(2000);

        int Served() => calls.Count(call => _world.Reply<WatchResponse>(call) is { Events.Count: 1 });
    }

    [Fact]
    public void A_silent_node_is_named_and_its_events_follow_when_it_responds()
    {
        ulong call = Ask(All, Poll(null).Cursor);
        _world.Loses = (from, _, message) => from == LogOf(1) && message is EventPullResponse;
        Write(1, "late");
        _world.Advance(TimeSpan.FromSeconds(4));
        WatchResponse page = _world.TakeReply<WatchResponse>(call);
        page.MissingNodes.ShouldBe(["node-2"]);

        _world.Loses = (_, _, _) => false;
        _world.Advance(TimeSpan.FromSeconds(4));

        NamesOf(Poll(page.Cursor)).ShouldBe(["late"]);
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("join")]
    [InlineData("leave")]
    [InlineData("join that is given up")]
    [InlineData("overflow")]
    [InlineData("full inbox")]
    public void A_change_of_the_logs_is_reported_as_a_loss_and_the_watch_continues(string change)
    {
        WatchCursor cursor = Poll(null).Cursor!;
        switch (change)
        {
            case "restart": _world.Restart(_world.Nodes[1]); break;
            case "join": SetPeers([.. _world.Nodes, new("node-4")]); break;
            case "leave": SetPeers(_world.Nodes[..2]); break;
            case "join that is given up": Array.ForEach([[.. _world.Nodes, new("node-4")], _world.Nodes], SetPeers); break;
            case "overflow": Write(1, [.. Enumerable.Repeat("x", 8000)]); break;
            default: _world.Post(LogOf(1), new EventsDropped()); break;
        }

        _world.Advance(TimeSpan.FromSeconds(4));
        WatchResponse page = Poll(cursor);
        page.Events.ShouldBe([new KeyEvent(KeyEventKind.Lost)]);
        Write(1, "next");
        NamesOf(Poll(page.Cursor)).ShouldBe(["next"]);
    }

    [Fact]
    public void The_host_reports_writes_only_while_there_are_watchers()
    {
        Wanted().ShouldBeEmpty();
        Poll(null);
        _world.Advance(TimeSpan.FromSeconds(40));
        Write(1, "k");
        Wanted().ShouldBe([true, false]);

        bool[] Wanted() => [.. _world.Trace.Where(one => one.From == LogOf(1)).Select(one => one.Message).OfType<EventsWanted>().Select(one => one.AreWanted)];
    }

    [Fact]
    public void A_cursor_may_have_its_members_in_any_order_but_no_character_changed()
    {
        WatchCursor cursor = Poll(null).Cursor!;
        string text = (cursor with { Positions = [.. cursor.Positions.Reverse()] }).Encode();
        WatchCursor.Decode(text)!.Positions.ShouldBe(cursor.Positions);
        for (int at = 0; at < text.Length - 1; at++)
            WatchCursor.Decode(text[..at] + (text[at] == 'A' ? 'B' : 'A') + text[(at + 1)..]).ShouldBeNull();
    }

    private static string[] NamesOf(WatchResponse page) => [.. page.Events.Select(one => one.Key?.NameText ?? "lost")];

    private static KeyWritten WriteOf(string name) => new(new KeyEvent(KeyEventKind.Put, EntryKey.FromText("b", name)));

    private Address LogOf(int node) => new(_world.Nodes[node], ActorRole.EventLog, 0);

    private void SetPeers(NodeId[] nodes)
    {
        foreach (NodeId node in _world.Nodes)
        {
            var peers = new PeersWanted(1, [.. nodes.Except([node]).Select(peer => new RingMember(peer))]);
            _world.Post(new Address(node, ActorRole.EventLog, 0), peers);
            _world.Post(new Address(node, ActorRole.EventFeed, 0), peers);
        }
    }

    private void Write(int node, params string[] names)
    {
        foreach (string name in names)
            _world.Post(LogOf(node), WriteOf(name));
        _world.Advance(Moment);
    }

    private ulong Ask(WatchQuery query, WatchCursor? cursor, int node = 0) =>
        _world.Ask(LogOf(node) with { Role = ActorRole.EventFeed }, to => new WatchRequest(query, cursor, to.Number, to));

    private WatchResponse Poll(WatchCursor? cursor, int node = 0)
    {
        ulong call = Ask(All with { Wait = TimeSpan.Zero }, cursor, node);
        _world.Advance(Moment);
        return _world.TakeReply<WatchResponse>(call);
    }
}
