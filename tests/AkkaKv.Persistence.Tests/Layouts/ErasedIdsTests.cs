using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Storage;

namespace AkkaKv.Persistence.Tests.Layouts;

public sealed class ErasedIdsTests
{
    // The low half of XXH64 of "events/ada".
    private const uint Hash = 0xab00e56;

    private readonly FakeStore _store = new();

    [Fact]
    public async Task Erased_entities_are_remembered_in_a_fixed_number_of_keys()
    {
        var erased = new ErasedIds(CellsOf(_store.Connect()));
        string[] streams = [.. Enumerable.Range(0, 3 * ErasedIds.Lists).Select(number => $"events/{number}")];

        await Scheduler.Pool.ForEachAsync(streams, erased.AddAsync);

        _store.Keys.Count.ShouldBeLessThanOrEqualTo(ErasedIds.Lists);
        (await Task.WhenAll(streams.Select(erased.ContainsAsync))).ShouldNotContain(false);
        (await erased.ContainsAsync("events/other")).ShouldBeFalse();
    }

    [Fact]
    public async Task An_erasure_that_an_earlier_release_has_stored_counts()
    {
        CellStore cells = CellsOf(_store.Connect());
        await cells.SwapAsync(CellVersion.Absent($"erased/{Hash:x}"), new LogPosition());

        (await new ErasedIds(cells).ContainsAsync("events/ada")).ShouldBeTrue();
    }

    [Fact]
    public async Task A_repeated_erasure_stores_its_hash_once()
    {
        CellStore cells = CellsOf(_store.Connect());

        await new ErasedIds(cells).AddAsync("events/ada");
        await new ErasedIds(cells).AddAsync("events/ada");

        Cell list = (await cells.Bucket.GetAsync<Cell>($"erasures/{Hash % 1024}", default)).Value;
        list.Content.ToByteArray().ShouldBe([0x0a, 4, .. BitConverter.GetBytes(Hash)]);
    }

    private static CellStore CellsOf(JournalBucket bucket) => new(bucket, bucket.Name, CancellationToken.None);
}
