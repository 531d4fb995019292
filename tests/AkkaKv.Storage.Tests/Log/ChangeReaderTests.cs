using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Log;

/// <summary>The marks of a watcher across restarts, and across resets of the disk to a snapshot.</summary>
public sealed class ChangeReaderTests : IDisposable
{
    private readonly StoreOptions _options = StoreDriver.Options() with { ScheduleRead = static read => read() };
    private StoreDriver _driver;

    public ChangeReaderTests()
    {
        _driver = new StoreDriver(new FakeDisk(), _options);
        Write("first", "second");
    }

    public void Dispose() => _driver.Dispose();

    [Fact]
    public void A_mark_continues_after_restarts_and_compactions()
    {
        LogMark mark = _driver.LogAfter(default).Mark;
        for (int restart = 0; restart < 3; restart++)
        {
            Open(Snapshot());
            Write($"later-{restart}");
            GrowAndCompact();
        }

        LogPart part = _driver.LogAfter(mark);

        part.IsRewound.ShouldBeFalse();
        part.Keys.Count(static one => one.Key.Name.Span.StartsWith("later-"u8)).ShouldBe(3);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_reset_is_noticed_after_writes_and_a_compaction_have_passed_the_mark(bool isOfLaterSession, bool lags)
    {
        LogMark before = _driver.LogAfter(default, keysMax: lags ? 1 : 1000).Mark;
        FakeDisk snapshot = Snapshot();
        if (isOfLaterSession)
            Open(Snapshot());
        Write("taken back");
        LogMark after = _driver.LogAfter(before, keysMax: lags ? 0 : 1000).Mark;

        Open(snapshot);
        GrowAndCompact();
        Open(Snapshot());

        _driver.Disk.List().ShouldNotContain(LogFileName.Segment(after.Head.End.Segment).ToString());
        _driver.LogAfter(after).IsRewound.ShouldBeTrue();
        _driver.LogAfter(before).IsRewound.ShouldBeFalse();
    }

    [Fact]
    public void The_ends_of_sessions_keep_their_bytes_and_the_oldest_one_goes()
    {
        var facts = new FactTable();
        for (uint number = 1; number <= SessionEnds.SessionsMax + 1; number++)
        {
            foreach ((string name, byte[] value) in SessionEnds.Closing(facts, SessionOf(number), new LogPosition(number, 64)))
                facts.Apply(name, value, default, recordBytes: 0);
        }

        facts.NamesOf("").Count.ShouldBe(SessionEnds.SessionsMax);
        SessionEnds.Find(facts, SessionEnds.IdOf(SessionOf(1))).ShouldBeNull();
        SessionEnds.Find(facts, SessionEnds.IdOf(SessionOf(2))).ShouldBe(new LogPosition(2, 64));
        SessionEnds.Closing(new FactTable(), SessionOf(1), new LogPosition(2, 64))
            .Select(static fact => $"{fact.Name} {Convert.ToHexString(fact.Value)}").ShouldBe(["store/ended/f15b6e8d 014000000002000000"]);

        static SessionRecord SessionOf(uint millis) => new(WriterId: 7, millis, Durability.Always);
    }

    private FakeDisk Snapshot() => _driver.Disk.Restart(Survival.Nothing);

    private void Open(FakeDisk disk)
    {
        _driver.Dispose();
        _driver.Time.Advance(TimeSpan.FromSeconds(1));
        _driver = new StoreDriver(disk, _options);
    }

    private void Write(params string[] keys) => Array.ForEach(keys, key => _driver.Write(key, new byte[500]).ShouldBe(StoreOutcome.Done));

    private void GrowAndCompact()
    {
        Write([.. Enumerable.Repeat("filler", 50)]);
        _driver.Compact();
    }
}
