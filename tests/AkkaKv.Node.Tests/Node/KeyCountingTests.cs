using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Listings;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Node.Tests.Node;

/// <summary>Counts beside a member that catches up: its sums differ in every partition, and each answer is late.</summary>
public sealed class KeyCountingTests
{
    private const int Partitions = 64;

    private readonly FakeTimeProvider _clock = new();
    private int _sums;

    [Fact]
    public async Task A_count_on_busy_nodes_asks_for_the_sums_of_each_partition_once()
    {
        var node = new FakeAkkaKv();
        var source = new ListingSource(AskAsync, Partitions, node, new RequestGate(node), _clock);
        var query = new KeyQuery("b") { Exists = key => ValueTask.FromResult(key.Name.Span.SequenceEqual("missed"u8)) };

        long keys = 0;
        for (ulong? cursor = 0; cursor is { } from;)
        {
            KeyCount page = (await new KeyCounting(source, query with { Cursor = from }, default).CountNextAsync()).Value;
            (keys, cursor) = (keys + page.Counted, page.NextCursor);
        }

        (keys, _sums).ShouldBe((2L * Partitions, Partitions));
    }

    private Task<KvResult<Listing>> AskAsync(string? bucket, ulong hash, IndexQuery query, CancellationToken cancellation)
    {
        int next = new Token(hash).PartitionIn(Partitions) + 1;
        var empty = new Listing([]) { NextHash = next < Partitions ? Token.FirstOf(next, Partitions).Value : null };
        if (query.View != IndexView.Sums)
            return Answer(empty with { Keys = [KeyOf("same", Presence.Plain), KeyOf("missed", Presence.Unsure), KeyOf("gone", Presence.Unsure)] });
        Interlocked.Increment(ref _sums);
        _clock.Advance(IndexCalls.PageTime);
        return Answer(empty with { Disputed = ["b"] });

        static Task<KvResult<Listing>> Answer(Listing listing) => Task.FromResult(KvResult<Listing>.Success(listing));

        static IndexedKey KeyOf(string name, Presence presence) =>
            new(StoreKey.Of("b", EntryKey.FromText("b", name).Name.Span), presence, Version: 2, Bytes: 1, Expires: false);
    }
}
