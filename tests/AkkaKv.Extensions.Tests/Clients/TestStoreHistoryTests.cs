using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Node.Hosting;
using AkkaKv.Testing;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Extensions.Tests.Clients;

public sealed class TestStoreHistoryTests : IDisposable
{
    private readonly CancellationTokenSource _patience = new(TimeSpan.FromMinutes(1));
    private readonly Dictionary<string, string> _copy = [];
    private string? _cursor;

    public void Dispose() => _patience.Dispose();

    [Theory]
    [InlineData("b")]
    [InlineData("strong:b")]
    public async Task A_history_continues_through_cuts_and_crashes(string name)
    {
        await using TestStore store = await StartAsync(name);
        IBucket<string> bucket = store.Client.Bucket<string>(name);
        await bucket.PutAsync("{t}kept", "1");
        await bucket.PutAsync("{t}gone", "2");
        await FollowAsync(store.Nodes[0].Client, name);

        await store.CutAsync(store.Nodes[0]);
        await bucket.DeleteAsync("{t}gone");
        await bucket.PutAsync("new", "3");
        await store.HealAsync();
        foreach (TestNode node in store.Nodes)
            await store.StopAsync(node);
        foreach (TestNode node in store.Nodes)
            await store.RestartAsync(node);
        await FollowAsync(store.Nodes[0].Client, name);

        _copy.Select(static one => $"{one.Key}={one.Value}").ShouldBe(["{t}kept=1", "new=3"], ignoreOrder: true);
    }

    [Theory]
    [InlineData("b")]
    [InlineData("strong:b")]
    [Trait(Tier.Name, Tier.Full)]
    public async Task An_expiry_by_the_clock_of_the_test_is_a_delete(string name)
    {
        var clock = new FakeTimeProvider();
        await using TestStore store = await StartAsync(name, new() { Nodes = 1, Clock = clock });
        await store.Client.Bucket<string>(name).PutAsync("{t}brief", "1", TimeSpan.FromMinutes(1));
        await FollowAsync(store.Client, name);

        clock.Advance(TimeSpan.FromMinutes(2));

        await foreach (BucketChanges<string> changes in store.Client.Bucket<string>(name).FollowAsync(_cursor, "", _patience.Token))
        {
            if (changes.Entries.Any(static entry => entry is { Key: "{t}brief", Found: false }))
                break;
            changes.IsReset.ShouldBeFalse();
        }
    }

    [Fact]
    public Task One_write_in_a_large_tag_is_one_entry_on_any_node() => ChangeTagAsync(keys: 2_000);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task One_write_in_a_tag_of_20000_keys_is_one_entry_on_any_node() => ChangeTagAsync(keys: 20_000);

    [Fact]
    public async Task The_test_store_is_backed_up_restored_and_purged()
    {
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 1 });
        (IBucket<string> bucket, DirectoryInfo folder) = (store.Client.Bucket<string>("b"), Directory.CreateTempSubdirectory("akkakv-"));
        try
        {
            await bucket.PutAsync("k", "old");
            await store.Nodes[0].Api.BackupAsync(folder.FullName, cancellationToken: _patience.Token);
            await bucket.PutAsync("k", "new");

            await store.Nodes[0].Api.RestoreAsync(folder.FullName, cancellationToken: _patience.Token);
            await store.Nodes[0].Api.PurgeAsync(cancellationToken: _patience.Token);
            await store.RestartAsync(store.Nodes[0]);

            (await bucket.GetAsync("k")).ShouldBe("old");
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static async Task<TestStore> StartAsync(string bucket, TestStoreOptions? options = null)
    {
        TestStore store = await TestStore.StartAsync(options ?? new() { Settings = { ["Limits:RequestTimeoutMillis"] = "30000" } });
        (await store.Client.Buckets.ConfigureAsync(bucket, new() { History = TimeSpan.FromHours(1) })).Error.ShouldBeNull();
        return store;
    }

    private async Task ChangeTagAsync(int keys)
    {
        await using TestStore store = await StartAsync("strong:b");
        IBucket<string> bucket = store.Client.Bucket<string>("strong:b");
        foreach (int[] numbers in Enumerable.Range(0, keys).Chunk(StrongRequest.StepsMax))
        {
            StrongStep[] puts = [.. numbers.Select(static one => new StrongStep(StepKind.Put, Encoding.UTF8.GetBytes($"{{t}}{one}")))];
            (await store.Client.ExecuteAsync(new StrongRequest(bucket.Name, puts))).Error.ShouldBeNull();
        }

        (await FollowAsync(store.Nodes[0].Client, bucket.Name)).Count.ShouldBe(keys);

        await bucket.PutAsync("{t}7", "new");
        (await FollowAsync(store.Nodes[0].Client, bucket.Name)).ShouldBe(["{t}7=new"]);
        await bucket.DeleteAsync("{t}8");
        (await FollowAsync(store.Nodes[1].Client, bucket.Name)).ShouldBe(["{t}8 is gone"]);
    }

    private async Task<List<string>> FollowAsync(IAkkaKvClient client, string bucket)
    {
        List<string> entries = [];
        await foreach (BucketChanges<string> changes in client.Bucket<string>(bucket).FollowAsync(_cursor, cancellationToken: _patience.Token))
        {
            (changes.IsReset, changes.Listings.Count).ShouldBe((_cursor is null, 0));
            foreach (Entry<string> entry in changes.Entries)
            {
                entries.Add(entry.Found ? $"{entry.Key}={entry.Value}" : $"{entry.Key} is gone");
                if (entry.Found)
                    _copy[entry.Key] = entry.Value!;
                else
                    _copy.Remove(entry.Key);
            }

            _cursor = changes.Cursor;
            if (!changes.IsBehind)
                break;
        }

        return entries;
    }
}
