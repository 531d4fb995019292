using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Tests.Disk;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests;

public sealed class StoreReaderTests : IDisposable
{
    private readonly FakeDisk _disk = new();
    private readonly Queue<Action> _fetches = new();
    private readonly StoreDriver _driver;
    private int _reads;

    public StoreReaderTests()
    {
        _driver = new StoreDriver(_disk, StoreDriver.Options() with { CacheBytesMax = 1 << 16, ScheduleRead = _fetches.Enqueue }, loops: 1);
        _driver.Write("a", [1]);
        _disk.OnRead = () => _reads++;
    }

    [Fact]
    public void A_hot_object_is_read_from_the_log_twice_however_often_it_changes()
    {
        _driver.Value("a");
        for (byte value = 1; value < 20; value++)
        {
            _driver.Value("a").ShouldBe([value]);
            _driver.Write("a", [(byte)(value + 1)]);
        }

        _reads.ShouldBe(2);
    }

    [Fact]
    public void A_cached_large_object_is_never_outdated()
    {
        StoreOptions options = StoreDriver.Options() with { SegmentBytes = 4 << 20, CacheBytesMax = 1 << 20, LargeCacheBytesMax = 300_000 };
        (var disk, var random, var newest, int reads) = (new FakeDisk(), new RandomSource(1), new byte[]?[5], 0);
        using var driver = new StoreDriver(disk, options, loops: 1);
        disk.OnRead = () => reads++;
        for (int step = 0; step < 2000; step++)
        {
            int key = random.Next(1 + random.Next(newest.Length)), action = random.Next(40);
            if (action < 3)
                driver.Write($"{key}", newest[key] = [.. BitConverter.GetBytes(step), .. new byte[action == 0 ? 100 : 65_400 + random.Next(300)]]);
            else if (action == 3)
                driver.Remove($"{key}");
            else
                driver.Read($"{key}").Object.Span.SequenceEqual(newest[key]).ShouldBeTrue($"step {step} of seed 1");
            newest[key] = action == 3 ? null : newest[key];
        }

        reads.ShouldBeInRange(1, 1200, "without the cache, 1,800 reads would reach the disk");
    }

    [Fact]
    public void A_large_object_that_is_asked_for_often_enters_the_cache_until_it_changes()
    {
        StoreOptions options = StoreDriver.Options() with { SegmentBytes = 4 << 20, LargeCacheBytesMax = 300_000 };
        (var disk, int reads) = (new FakeDisk(), 0);
        using var driver = new StoreDriver(disk, options, loops: 1);
        driver.Write("too large", new byte[400_000]);
        for (byte version = 1; version <= 3; version++)
        {
            byte[] value = [version, .. new byte[160_000]];
            driver.Write("a", value);
            (reads, disk.OnRead) = (0, () => reads++);

            byte[]?[] found = [.. Enumerable.Range(0, 40).Select(_ => Cached("a"))];

            found.OfType<byte[]>().ShouldAllBe(one => one.SequenceEqual(value));
            (found[0], found.Skip(20).Contains(null), Cached("too large"), reads).ShouldBe((null, false, null, 2));
        }

        byte[]? Cached(string key) => driver.ReaderOf(key).TryReadCached(StoreDriver.Key(key), out var stored) ? stored.ToArray() : null;
    }

    [Fact]
    public void A_burst_of_large_reads_is_spread_over_turns_of_the_loop()
    {
        var completions = new Queue<StoreCompletion>();
        (var disk, StoreOptions options) = (new FakeDisk(), StoreDriver.Options() with { SegmentBytes = 4 << 20 });
        using (var driver = new StoreDriver(disk, options, loops: 1))
            driver.Write("a", new byte[1 << 20]);
        using LogStore store = LogStore.OpenInline(disk, options, 1, _ => 0);
        (IStorePort port, List<Message> answers) = (store.OpenPort(0, completions.Enqueue), []);
        for (ulong ticket = 0; ticket < 20; ticket++)
            port.Submit(new StoreReadRequest(StoreDriver.Key("a"), ticket, default), (_, answer) => answers.Add(answer));

        foreach (int answered in new[] { 8, 16 })
        {
            answers.Count.ShouldBe(answered);
            port.Complete(completions.Dequeue(), (_, answer) => answers.Add(answer));
        }

        answers.Cast<StoreReadResponse>().Select(answer => (int)answer.Ticket).ShouldBe(Enumerable.Range(0, 20));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_cache_stays_within_its_limit_and_returns_the_newest_object(bool isForLarge)
    {
        (var cache, var random, var newest) = (new ObjectCache(bytesMax: 1 << 16, isForLarge), new RandomSource(1), new byte[]?[400]);
        int hits = 0;
        for (int step = 0; step < 20_000; step++)
        {
            int number = random.Next(1 + random.Next(newest.Length));
            if (newest[number] is not { } held || random.Next(5) == 0)
                cache.Replace(number, newest[number] = random.Next(5) == 0 ? null : new byte[1 + random.Next(isForLarge ? 40_000 : 2000)]);
            else if (cache.TryGet(number, out ReadOnlyMemory<byte> found) && ++hits > 0)
                found.Length.ShouldBe(held.Length);
            else
                cache.Offer(number, held, held.Length);
            cache.Bytes.ShouldBeInRange(0, 1 << 16);
        }

        hits.ShouldBeGreaterThan(isForLarge ? 10 : 1000);
    }

    [Theory]
    [InlineData("nothing", new byte[] { 1 })]
    [InlineData("a write", new byte[] { 2 })]
    [InlineData("a removal", new byte[0])]
    [InlineData("a compaction", new byte[] { 1 })]
    public void A_cold_read_leaves_the_loop_and_returns_the_newest_object(string meanwhile, byte[] expected)
    {
        _disk.MissesPageCache = true;
        _driver.Read("a").ShouldBeNull();
        _reads.ShouldBe(0);
        if (meanwhile == "a write")
            _driver.Write("a", [2]);
        if (meanwhile == "a removal")
            _driver.Remove("a");
        while (meanwhile == "a compaction" && _disk.List().Contains("segment-0000000001.log", StringComparer.Ordinal))
        {
            _driver.Write("other", new byte[1000]);
            _driver.Compact();
        }

        _fetches.ShouldHaveSingleItem()();
        _driver.Complete();

        _driver.LastRead!.Outcome.ShouldBe(StoreOutcome.Done);
        _driver.LastRead.Object.ToArray().ShouldBe(expected);
    }

    [Fact]
    public void Reader_threads_answer_all_cold_reads()
    {
        using var completions = new System.Collections.Concurrent.BlockingCollection<StoreCompletion>();
        _driver.Dispose();
        using LogStore store = LogStore.OpenInline(_disk, StoreDriver.Options(), 1, _ => 0);
        (IStorePort port, List<Message> answers) = (store.OpenPort(0, completions.Add), []);
        _disk.MissesPageCache = true;
        for (ulong ticket = 0; ticket < 100; ticket++)
            port.Submit(new StoreReadRequest(StoreDriver.Key("a"), ticket, default), (_, answer) => answers.Add(answer));
        answers.ShouldBeEmpty();

        while (answers.Count < 100)
            port.Complete(completions.Take(), (_, answer) => answers.Add(answer));

        answers.Cast<StoreReadResponse>().ShouldAllBe(answer => answer.Object.Length == 1);
    }

    [Theory]
    [InlineData(1, 160)]
    [InlineData(128, 34)]
    public void An_overwrite_allocates_little_more_than_its_response_and_its_version_is_in_the_index(int batch, int bytesMax)
    {
        using var directory = new TemporaryDirectory();
        var completions = new Queue<StoreCompletion>();
        StoreOptions options = StoreDriver.Options() with { SegmentBytes = 1 << 20 };
        using LogStore store = LogStore.OpenInline(new Storage.Disk.LocalDisk(directory.Path), options, 1, _ => 0);
        IStorePort port = store.OpenPort(0, completions.Enqueue);
        var write = new StoreWriteRequest(StoreDriver.Key("a"), new byte[100], 0, default) { Life = new() { State = new(Presence.Plain, 77) } };

        Enumerable.Range(0, 4).Min(_ => BytesOfCommit()).ShouldBeLessThanOrEqualTo(batch * bytesMax);
        port.Reader.VersionOf(write.Key).ShouldBe(77UL);

        long BytesOfCommit()
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            for (int written = 0; written < batch; written++)
                port.Submit(write, static (_, _) => { });
            port.EndTurn();
            store.WriteQueued();
            store.FinishWritten();
            port.Complete(completions.Dequeue(), static (_, _) => { });
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    public void Dispose() => _driver.Dispose();
}
