using AkkaKv.Api;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;
using AkkaKv.Persistence.Tests.Layouts;
using static AkkaKv.Persistence.Tests.Layouts.JournalRig;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Storage;

public sealed class RefusalTests : IDisposable
{
    private static readonly KvError Full = ReplicaErrors.InsufficientStorage(["n1"]);

    private readonly JournalRig _rig = new();

    [Fact]
    public async Task A_full_store_fails_the_append_and_serves_the_reader()
    {
        bool isFull = false;
        JournalStore journal = _rig.Open(step => Task.FromResult(isFull && IsEntry(step) ? Full : _rig.Store.Run(step)), Untimed);
        await FillAsync(journal, "a", 1);
        isFull = true;

        (await Should.ThrowAsync<IOException>(() => FillAsync(journal, "a", 1))).Message.ShouldContain("Delete events");

        (await ReadAsync(journal, "events/a")).ShouldBe(["a 1 x"]);
        isFull = false;
        await FillAsync(journal, "a", 1);
    }

    [Fact]
    public async Task A_write_that_may_appear_waits_for_space()
    {
        var errors = new Queue<KvError>([Unknown, Full]);
        JournalStore journal = _rig.Open(step => Task.FromResult(IsEntry(step) && errors.Count > 0 ? errors.Dequeue() : _rig.Store.Run(step)));

        await FillAsync(journal, "a", 1);

        errors.ShouldBeEmpty();
    }

    [Fact]
    public void A_write_is_capped_and_too_small_a_limit_names_the_frame()
    {
        JournalBucket.WriteBytesOf(new KvLimits(ValueBytesMax: 8 << 20)).ShouldBe(512 << 10);
        JournalBucket.WriteBytesOf(new KvLimits(ValueBytesMax: 256 << 10)).ShouldBe(128 << 10);
        Should.Throw<InvalidOperationException>(() => JournalBucket.WriteBytesOf(new KvLimits(ValueBytesMax: 103_424)))
            .Message.ShouldContain("maximum-frame-size");
    }

    public void Dispose() => _rig.Dispose();
}
