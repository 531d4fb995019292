using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Tests.Watching;

public sealed class EventBufferTests
{
    private const int BytesMax = 1 << 20;

    private static readonly WatchQuery All = new(Bucket: null);

    private readonly EventBuffer _buffer = new(new LogPosition(1, 0));

    [Fact]
    public void The_newest_events_return_as_they_were_added()
    {
        KeyEvent[] events = [.. Enumerable.Range(0, 3000).Select(EventOf)];

        foreach (KeyEvent one in events)
            _buffer.Add(one, BytesMax);

        int first = (int)_buffer.Start.Next;
        first.ShouldBeInRange(1, 2500);
        _buffer.BatchFrom(default, BytesMax).Events.ShouldBe(events[first..]);
        Enumerable.Range(first, events.Length - first).Select(number => _buffer.Match((ulong)number, All)).ShouldBe(events[first..]);
    }

    [Fact]
    public void An_event_keeps_no_object_alive_and_its_watchers_share_one()
    {
        WeakReference key = Add();

        GC.Collect();

        key.IsAlive.ShouldBeFalse();
        _buffer.Match(0, All).ShouldNotBeNull().ShouldBeSameAs(_buffer.Match(0, new WatchQuery("b1")));
        _buffer.Match(0, new WatchQuery("b")).ShouldBeNull();
    }

    private static KeyEvent EventOf(int number) => new((KeyEventKind)(number % 3), EntryKey.FromText($"b{number % 7}", $"ü{number}"))
    {
        Tag = number % 2 == 0 ? null : $"tag-{number}",
        Context = number % 5 == 0 ? null : new(new byte[number % 101 == 0 ? CausalContext.TokenBytesMax : 60]),
        IsIndeterminate = number % 4 == 0,
    };

    [MethodImpl(MethodImplOptions.NoInlining)]
    private WeakReference Add()
    {
        KeyEvent one = EventOf(1);
        _buffer.Add(one, BytesMax);
        return new WeakReference(one.Key);
    }
}
