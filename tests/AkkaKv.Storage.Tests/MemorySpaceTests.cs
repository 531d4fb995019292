using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Storage.Tests.Disk;

namespace AkkaKv.Storage.Tests;

public sealed class MemorySpaceTests : IDisposable
{
    private const int Limit = 1 << 20;

    private static readonly string Bucket = RealStore.Key("k").Bucket;

    private readonly Queue<StoreCompletion> _completions = new();
    private readonly List<string> _events = [];
    private MemoryStore _store = null!;
    private IStorePort _port = null!;

    private MemorySpaceStatus Memory => _store.Status.Memory!;

    private IEvictionIndex Eviction => _port.Reader.Eviction!;

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_full_store_refuses_only_growth_and_bounds_its_reserve()
    {
        Open();
        Fill(number => Put($"k{number}", 1000)).ShouldBeInRange(900, 1000);
        _events.ShouldBe(["low", "full"]);
        Accepts(Put("k0", 1001)).ShouldBeFalse();
        Accepts(Put("k0", 1000)).ShouldBeTrue();
        Fill(number => Put($"copy{number}", 1000) with { IsCopy = true }).ShouldBeInRange(10, 64);
        Accepts(Put("vote", 1000) with { Key = StoreKey.Of("strong:s", "k"u8), IsCopy = true }).ShouldBeTrue();
        Fill(number => Delete($"absent{number}")).ShouldBeInRange(1, 1000);
        Accepts(Put("term", 20) with { Key = RegisterState.TermKeyOf(0, 8) }).ShouldBeTrue();
        Enumerable.Range(0, 150).Count(number => Accepts(Delete($"k{number}"))).ShouldBe(150);
        Accepts(Put("new", 1000)).ShouldBeTrue();
        _events.ShouldBe(["low", "full", "space"]);
    }

    [Fact]
    public void Deleted_keys_make_a_quarter_at_once_and_the_rest_for_keys_of_any_length_when_they_are_reaped()
    {
        Open();
        int keys = Fill(number => Put($"{number:D1000}", 30));
        Enumerable.Range(0, keys).Count(number => Accepts(Delete($"{number:D1000}"))).ShouldBe(keys);
        Fill(number => Put($"n{number:D999}", 30)).ShouldBeInRange(keys / 5, keys / 4);
        Memory.Warning.ShouldNotBeNull().ShouldContain("reaped");
        for (long cursor = 0; cursor >= 0;)
        {
            var found = (StoreScanResponse)Ask(new StoreScanRequest(0, ulong.MaxValue, cursor, 0, default));
            keys -= found.Keys.Count(key => key.Name.Span[0] != 'n' && Accepts(new StoreRemoveRequest(key, 0, default)));
            cursor = found.NextCursor;
        }

        keys.ShouldBe(0);
        Fill(number => Put($"{number:D500}", 30)).ShouldBeGreaterThan(1200);
    }

    [Fact]
    public void Each_key_is_due_once_after_its_latest_expiry()
    {
        Open();
        for (int number = 0; number < 2000; number++)
            Accepts(Put($"k{number}", 1) with { Life = new RecordLife(number % 4 * 1000, IsDead: false) }).ShouldBeTrue();
        Accepts(Put("k1", 1)).ShouldBeTrue();
        (Due(999), Due(1000), Due(1000), Due(9000), Due(long.MaxValue)).ShouldBe((0, 499, 0, 1000, 0));

        int Due(long now) =>
            ((StoreDueResponse)Ask(new StoreDueRequest(0, ulong.MaxValue, now, default))).Keys.Count is > 0 and var some ? some + Due(now) : 0;
    }

    [Fact]
    public void A_cache_stays_at_the_limit_without_a_warning_and_gives_way_to_other_keys()
    {
        Open();
        Eviction.Track([Bucket], tracksAll: false);
        for (int number = 0; number < 3000; number++)
        {
            AcceptsAndEvicts(Put($"k{number}", 1000)).ShouldBeTrue();
            Eviction.OnUsed(RealStore.Key("k0"));
        }

        int[] kept = [.. Enumerable.Range(0, 3000).Where(number => Read(RealStore.Key($"k{number}")).Length == 1000)];
        kept.Length.ShouldBeInRange(600, 1000);
        kept[..2].ShouldBe([0, 3001 - kept.Length]);
        _events.ShouldBeEmpty();

        int others = Enumerable.Range(0, 2000).TakeWhile(number => AcceptsAndEvicts(Put($"{number}", 1000, bucket: "other"))).Count();
        others.ShouldBeInRange(700, 1000);
        _store.Status.EvictableBytes.ShouldBeLessThan(Limit / 8);
    }

    [Fact]
    public void The_dead_keys_and_hints_of_a_cache_leave_the_memory_and_stay_readable()
    {
        Open();
        Eviction.Track([Bucket], tracksAll: false);
        foreach (StoreSpace space in (StoreSpace[])[StoreSpace.Objects, StoreSpace.Hints])
        {
            for (int number = 0; number < 20_000; number++)
                Accepts(Delete($"k{number}") with { Object = BitConverter.GetBytes(number), Space = space }).ShouldBeTrue();
            for (int number = 0; number < 20_000; number += 2)
                Accepts(new StoreRemoveRequest(RealStore.Key($"k{number}"), 0, default, space)).ShouldBeTrue();

            for (int number = 0; number < 20_000; number++)
                Read(RealStore.Key($"k{number}"), space).ShouldBe(number % 2 == 0 ? [] : BitConverter.GetBytes(number));
        }

        _store.Status.Backlog.ShouldNotBeNull().Keys.ShouldBeGreaterThan(15_000);
        _store.Status.Backlog.Bytes.ShouldBePositive();
    }

    [Fact]
    public void Dead_keys_of_any_length_leave_the_memory()
    {
        Open(limit: 100 * Limit);
        Eviction.Track([Bucket], tracksAll: false);
        string[] names = [.. Enumerable.Range(0, 3000).Select(static number => $"{number}".PadRight(number % 3 == 0 ? number * 5 : 8, 'k'))];
        foreach (string name in names)
            Ask(Delete(name) with { Object = BitConverter.GetBytes(name.Length) });

        _store.Status.IndexBytes.ShouldBeLessThan(names.Sum(static name => name.Length) / 3);
        names.ShouldAllBe(name => BitConverter.ToInt32(Read(RealStore.Key(name), StoreSpace.Objects), 0) == name.Length);
    }

    [Fact]
    public void Other_buckets_write_nothing_to_the_disk()
    {
        Open();
        Eviction.Track(["cache"], tracksAll: false);
        Fill(number => Delete($"k{number}")).ShouldBeInRange(1000, 20_000);
        _store.Status.Backlog.ShouldBeNull();
    }

    [Fact]
    public void A_hint_shares_a_large_object_until_that_is_replaced()
    {
        Open();
        byte[] value = [.. Enumerable.Range(0, 100_000).Select(static at => (byte)at)], hint = [1, 2, 3, .. value];
        Accepts(Put("k", 0) with { Object = value }).ShouldBeTrue();
        Accepts(Put("k", 0) with { Object = hint, Space = StoreSpace.Hints }).ShouldBeTrue();
        long shared = Memory.UsedBytes;
        Read(RealStore.Key("k"), StoreSpace.Hints).ShouldBe(hint);

        Accepts(Put("k", 100_000)).ShouldBeTrue();

        Memory.UsedBytes.ShouldBe(shared + value.Length);
        Read(RealStore.Key("k"), StoreSpace.Hints).ShouldBe(hint);
    }

    [Fact]
    public void A_full_cache_takes_all_writes_of_a_log_and_reports_when_its_reserve_is_low()
    {
        Open();
        Eviction.Track([Bucket], tracksAll: false);
        Fill(number => Put($"k{number}", 1000));
        (Memory.IsFull, _port.Reader.IsReserveLow).ShouldBe((true, false));

        Accepts(Put("entry", Limit / 2) with { Space = StoreSpace.Entries, FreesSpace = true, IsLogged = true }).ShouldBeTrue();
        Accepts(Put("applied", Limit / 2) with { FreesSpace = true, IsLogged = true }).ShouldBeTrue();
        Accepts(Delete("absent") with { IsLogged = true }).ShouldBeTrue();
        _port.Reader.IsReserveLow.ShouldBeTrue();
    }

    private static StoreWriteRequest Put(string key, int bytes, string? bucket = null) =>
        new(StoreKey.Of(bucket ?? Bucket, RealStore.Key(key).Name.Span), new byte[bytes], 0, default);

    private static StoreWriteRequest Delete(string key) =>
        Put(key, 30) with { FreesSpace = true, Life = new RecordLife(0, IsDead: true) { State = new(Presence.Deleted, Version: 2) } };

    private void Open(long limit = Limit)
    {
        StoreOptions options = RealStore.Options() with
        {
            MemoryBytesMax = limit,
            MemoryBecameLow = _ => _events.Add("low"),
            BecameFull = _ => _events.Add("full"),
            HasSpaceAgain = _ => _events.Add("space"),
        };
        _store = new MemoryStore(options, 1, _ => 0);
        _port = _store.OpenPort(0, _completions.Enqueue);
    }

    private int Fill(Func<int, StoreWriteRequest> write) => Enumerable.Range(0, 100_000).TakeWhile(number => Accepts(write(number))).Count();

    private bool Accepts(Message write) => Ask(write) is StoreWriteResponse { Outcome: StoreOutcome.Done };

    private bool AcceptsAndEvicts(StoreWriteRequest write)
    {
        bool isAccepted = Accepts(write);
        for (List<StoreKey> taken = []; Eviction.ExcessShare > 0 && Eviction.TakeColdest(null, [0], new(1, 1), taken) > 0;)
            Accepts(Delete("k") with { Key = taken[^1] }).ShouldBeTrue();
        return isAccepted;
    }

    private byte[] Read(StoreKey key, StoreSpace space = StoreSpace.Objects) =>
        ((StoreReadResponse)Ask(new StoreReadRequest(key, 0, default, space))).Object.ToArray();

    private Message Ask(Message request)
    {
        List<Message> sent = [];
        _port.Submit(request, (_, message) => sent.Add(message));
        _port.EndTurn();
        while (_completions.TryDequeue(out StoreCompletion? done))
            _port.Complete(done, (_, message) => sent.Add(message));
        return sent[^1];
    }
}
