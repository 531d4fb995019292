using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Storage.Tests.Disk;

namespace AkkaKv.Storage.Tests;

public sealed class MemorySpaceTests : IDisposable
{
    private const int Limit = 1 << 20;

    private readonly Queue<StoreCompletion> _completions = new();
    private readonly List<string> _events = [];
    private MemoryStore _store = null!;
    private IStorePort _port = null!;

    private MemorySpaceStatus Memory => _store.Status.Memory!;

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
    public void Eviction_takes_the_least_recently_used_keys_and_no_strong_ones()
    {
        Open(evicts: true);
        StoreKey term = RegisterState.TermKeyOf(0, 8);
        Accepts(Put("term", 20) with { Key = term }).ShouldBeTrue();
        for (int number = 0; number < 3000; number++)
        {
            Accepts(Put($"k{number}", 1000)).ShouldBeTrue();
            Holds(RealStore.Key("k0"), isUse: true).ShouldBeTrue();
            Holds(RealStore.Key("k1"));
        }

        int[] kept = [.. Enumerable.Range(1, 2999).Where(number => Holds(RealStore.Key($"k{number}")))];
        kept.Length.ShouldBeInRange(900, 1000);
        kept[0].ShouldBe(3000 - kept.Length);
        _events.ShouldBeEmpty();
        Fill(number => Put("strong", 1000) with { Key = StoreKey.Of("strong:s", BitConverter.GetBytes(number)) }).ShouldBeInRange(1000, 1300);
        Holds(term).ShouldBeTrue();
    }

    private static StoreWriteRequest Put(string key, int bytes) => new(RealStore.Key(key), new byte[bytes], 0, default);

    private static StoreWriteRequest Delete(string key) => Put(key, 30) with { FreesSpace = true, Life = new RecordLife(0, IsDead: true) };

    private void Open(bool evicts = false)
    {
        StoreOptions options = RealStore.Options() with
        {
            MemoryBytesMax = Limit,
            Evicts = evicts,
            MemoryBecameLow = _ => _events.Add("low"),
            BecameFull = _ => _events.Add("full"),
            HasSpaceAgain = _ => _events.Add("space"),
        };
        _store = new MemoryStore(options, 1, _ => 0) { ReplicaOfHash = _ => default };
        _port = _store.OpenPort(0, _completions.Enqueue);
    }

    private int Fill(Func<int, StoreWriteRequest> write) => Enumerable.Range(0, 100_000).TakeWhile(number => Accepts(write(number))).Count();

    private bool Accepts(Message write) => Ask(write) is StoreWriteResponse { Outcome: StoreOutcome.Done };

    private bool Holds(StoreKey key, bool isUse = false) =>
        Ask(new StoreReadRequest(key, 0, default) { IsUse = isUse }) is StoreReadResponse { Object.IsEmpty: false };

    private Message Ask(Message request)
    {
        List<Message> sent = [];
        _port.Submit(request, (_, message) => sent.Add(message));
        _port.EndTurn();
        while (_completions.TryDequeue(out StoreCompletion? done))
            _port.Complete(done, (_, message) => sent.Add(message));
        foreach (StoreEvictionDue due in sent.OfType<StoreEvictionDue>())
            Ask(new StoreRemoveRequest(due.Key, 0, default));
        return sent[^1];
    }
}
