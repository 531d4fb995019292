using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Tests.Disk;

namespace AkkaKv.Storage.Tests;

/// <summary>Loop 1 has all keys, and loop 0 reads them.</summary>
public sealed class SharedReaderTests : IDisposable
{
    private static readonly Address Asker = new(new NodeId("node-1"), ActorRole.Replica, 7);

    private readonly MemoryStore _store = new(RealStore.Options(), loops: 2, _ => 1);
    private readonly Queue<StoreCompletion> _completions = new();
    private readonly IStorePort _reading;
    private readonly IStorePort _writing;

    public SharedReaderTests() => (_reading, _writing) = (_store.OpenPort(0, _ => { }), _store.OpenPort(1, _completions.Enqueue));

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_loop_reads_the_keys_of_another_but_does_not_write_them()
    {
        StoreKey key = Write(7);
        List<Message> responses = [];

        _reading.Submit(new StoreReadRequest(key, Ticket: 1, Asker), (_, response) => responses.Add(response));

        NumberIn(responses.ShouldHaveSingleItem().ShouldBeOfType<StoreReadResponse>().Object).ShouldBe(7);
        (_reading.Reader.VersionOf(key), _reading.Reader.Owns(key), _writing.Reader.Owns(key)).ShouldBe((107ul, false, true));
        Should.Throw<InvariantException>(() => _reading.Submit(new StoreRemoveRequest(key, Ticket: 2, Asker), (_, _) => { }));
    }

    [Fact]
    public async Task A_read_finds_each_written_key_while_the_other_thread_enlarges_the_index()
    {
        const int Keys = 100_000;
        int written = 0;
        Write(0);
        Task writes = Task.Factory.StartNew(
            () =>
            {
                for (int number = 1; number < Keys; number++)
                {
                    Write(number);
                    Volatile.Write(ref written, number);
                }
            },
            TestContext.Current.CancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default);

        for (int read = 0; !writes.IsCompleted; read++)
        {
            int number = (int)((uint)read % (uint)(Volatile.Read(ref written) + 1));
            _reading.Reader.TryRead(KeyOf(number), out ReadOnlyMemory<byte> stored).ShouldBeTrue();
            NumberIn(stored).ShouldBe(number);
        }

        await writes;
    }

    private static StoreKey KeyOf(int number) => RealStore.Key($"key-{number}");

    private static int NumberIn(ReadOnlyMemory<byte> stored) => BitConverter.ToInt32(stored.Span);

    private StoreKey Write(int number)
    {
        var life = new RecordLife(0, IsDead: false) { State = new IndexState(Presence.Plain, Version: 100 + (ulong)number, 0) };
        _writing.Submit(new StoreWriteRequest(KeyOf(number), BitConverter.GetBytes(number), Ticket: 1, Asker) { Life = life }, (_, _) => { });
        _writing.EndTurn();
        _writing.Complete(_completions.Dequeue(), (_, _) => { });
        return KeyOf(number);
    }
}
