using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Persistence.Storage;
using static AkkaKv.Persistence.Tests.Storage.FakeStore;

namespace AkkaKv.Persistence.Tests.Storage;

public sealed class RefusalTests
{
    private static readonly KvError Full = ReplicaErrors.InsufficientStorage(["n1"]);

    private readonly FakeStore _store = new();

    [Fact]
    public async Task A_process_that_outlives_a_restore_acknowledges_nothing()
    {
        EventStore events = _store.Open(JournalLayout.Default);
        await FillAsync(events, 1, 300);
        KeyValuePair<string, StepResult>[] backup = _store.Keys.ToArray();
        await FillAsync(events, 301, 310);
        foreach ((string key, StepResult value) in backup.Where(stored => stored.Key.StartsWith("log/", StringComparison.Ordinal)))
            _store.Keys[key] = new StepResult(long.MaxValue) { Value = value.Value };

        IOException failure = await Should.ThrowAsync<IOException>(() => FillAsync(events, 311, 311));

        failure.InnerException.ShouldBeOfType<InvalidDataException>();
        await FillAsync(_store.Open(JournalLayout.Default), 301, 310);
        await Should.ThrowAsync<InvalidDataException>(() => FillAsync(events, 311, 311));
    }

    [Theory]
    [InlineData("tags/t")]
    [InlineData("ids")]
    public async Task A_derived_stream_ahead_of_the_log_fails_appends_and_queries(string stream)
    {
        await _store.Connect().PutAsync(stream, new StreamHead { Applied = 10 }, default);
        EventStore events = _store.Open(JournalLayout.Default);

        await Should.ThrowAsync<InvalidDataException>(() => FillAsync(events, 1, 1));
        (await Should.ThrowAsync<InvalidDataException>(() => ReadAsync(events, stream))).Message.ShouldContain("--delete-others");
    }

    [Fact]
    public async Task A_full_store_fails_the_append_and_serves_the_reader_beside_it()
    {
        int commits = 0;
        TaskCompletionSource sent = new(), released = new();
        EventStore events = _store.Open(JournalLayout.Default, async step =>
        {
            if (!IsCommit(step))
                return _store.Run(step);
            sent.TrySetResult();
            await released.Task;
            if (++commits == 2)
                return Full;
            return _store.Run(step);
        });
        Task first = FillAsync(events, 1, 1);
        await sent.Task.WaitAsync(Wait.Long);

        Task refused = FillAsync(events, 2, 2);
        Task<string[]> read = ReadAsync(events, "events/a");
        released.SetResult();

        await first;
        (await Should.ThrowAsync<IOException>(() => refused)).Message.ShouldContain("free it outside");
        (await read).ShouldBe(["a 1 x"]);
        await FillAsync(events, 2, 2);
    }

    [Fact]
    public async Task A_write_that_may_appear_waits_for_space()
    {
        var errors = new Queue<KvError>([Unknown, Full]);
        EventStore events = _store.Open(JournalLayout.Default, step => IsCommit(step) && errors.Count > 0
            ? Task.FromResult<KvResult<StrongResult>>(errors.Dequeue())
            : Task.FromResult(_store.Run(step)));

        await FillAsync(events, 1, 1);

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

    private static async Task FillAsync(EventStore events, int first, int last)
    {
        for (int number = first; number <= last; number++)
            (await events.AppendAsync(Append("a", number, 1, "x", "t"))).ShouldBeTrue();
    }
}
