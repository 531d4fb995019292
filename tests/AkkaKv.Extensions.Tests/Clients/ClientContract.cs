using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Support;

namespace AkkaKv.Extensions.Tests.Clients;

[Collection(nameof(ClusterFixture))]
public sealed class EmbeddedContractTests(ClusterFixture cluster) : ClientContract(cluster.Embedded);

[Collection(nameof(ClusterFixture))]
public sealed class HttpContractTests(ClusterFixture cluster) : ClientContract(cluster.Client);

[Collection(nameof(ClusterFixture))]
public sealed class ClusterClientContractTests(ClusterFixture cluster) : ClientContract(cluster.OverAkka);

[Collection(nameof(ClusterFixture))]
public sealed class TestStoreContractTests(ClusterFixture cluster) : ClientContract(cluster.InMemory.Client);

/// <summary>The behaviour that all clients share, beside that of typed buckets.</summary>
public abstract partial class ClientContract(IAkkaKvClient client)
{
    private static readonly PutRequest Milk = new("milk"u8.ToArray(), "text/plain");
    private static readonly RequestOptions All = new(R: 3, W: 3);

    private readonly string _name = ClusterFixture.NewName().PadRight(EntryKey.BucketCharsMax - StrongNames.Prefix.Length, 'x');

    private EntryKey Key => EntryKey.FromText(_name, "key");

    private IStrongBucket Strong => client.StrongBucket(StrongNames.Prefix + _name);

    [Fact]
    public async Task Local_and_each_are_majorities_where_there_is_one_datacenter()
    {
        (await client.PutAsync(Key, Milk, new(W: Quorums.Each))).Value.Quorum!.Needed.ShouldBe(2);
        (await client.GetAsync(Key, RequestOptions.Local)).Value.Quorum!.Needed.ShouldBe(2);
        (await client.GetAsync(Key, new(R: Quorums.Each))).Error.ShouldNotBeNull().Detail.ShouldContain("each");
    }

    [Theory]
    [InlineData("")]
    [InlineData(StrongNames.Prefix)]
    public async Task A_set_is_read_in_parts_and_a_snapshot_outlasts_its_deletion(string prefix)
    {
        (EntryKey key, Bucket bucket) = (Key with { Bucket = prefix + _name }, client.Bucket(prefix + _name));
        string[] members = [.. Enumerable.Range(0, 2100).Select(number => $"+ä{number:D4}")];
        (await client.UpdateAsync(key, new Update().Include("", members))).Error.ShouldBeNull();
        var range = new PartQuery { From = members[5], To = members[8], Reverse = true, Limit = 2 };

        ValuePart page = (await client.GetPartAsync(key, range)).Value;
        ValuePart last = (await client.GetPartAsync(key, range with { Cursor = page.NextCursor })).Value;
        ValueSnapshot snapshot = (await client.OpenAsync(key)).Value;

        page.Items.Concat(last.Items).Select(item => item.Rank).ShouldBe([7, 6, 5]);
        (await bucket.Set("key").CountAsync()).Value.Value.ShouldBe(members.Length);
        (await bucket.Set("key").ContainsAsync(members[9])).Value.Value.ShouldBeTrue();
        (await bucket.List("key").CountAsync()).Error!.Code.ShouldBe(KvErrorCode.UpdateFailed);
        (await bucket.Document("key").GetAtAsync("/none")).Value.Value.ShouldBeNull();
        (await client.DeleteAsync(key, snapshot.Entry.Context)).Error.ShouldBeNull();
        (await client.GetPartAsync(key, new PartQuery())).Value.Kind.ShouldBe(PartKind.Absent);
        (await snapshot.ReadItemsAsync().Select(item => item.Name).ToArrayAsync()).ShouldBe(members);
    }

    [Theory]
    [InlineData("")]
    [InlineData(StrongNames.Prefix)]
    public async Task Concurrent_calls_have_the_results_of_single_ones(string prefix)
    {
        EntryKey[] keys = [.. Enumerable.Range(0, 30).Select(number => EntryKey.FromText(prefix + _name, $"{number}"))];

        var written = await Task.WhenAll(keys[..25].Select(key => client.PutAsync(key, new PutRequest(key.Name)).AsTask()));
        var read = await Task.WhenAll(keys.Select(key => client.GetAsync(key).AsTask()));

        read.SelectMany(one => one.Value.Siblings).Select(one => one.Tag).ShouldBe(written.Select(one => one.Value.Tag));
        foreach ((EntryKey key, KvResult<EntrySnapshot> together) in keys.Zip(read))
            TextOf(together.Value).ShouldBe(TextOf((await client.GetAsync(key)).Value));

        static string TextOf(EntrySnapshot entry) => System.Text.Json.JsonSerializer.Serialize(entry with { Quorum = null });
    }

    [Fact]
    public async Task Plain_puts_are_siblings_and_a_replace_leaves_one_value()
    {
        (await client.PutAsync(Key, Milk, All)).Value.Siblings.ShouldBe(1);
        (await client.PutAsync(Key, Milk, All)).Value.Siblings.ShouldBe(2);
        (await client.HeadAsync(Key)).Value.Siblings.ShouldBe(2);

        (await client.ReplaceAsync(Key, Milk with { Value = new byte[] { 0, 255 } })).Error.ShouldBeNull();

        Sibling value = (await client.GetAsync(Key)).Value.Siblings.ShouldHaveSingleItem();
        (Convert.ToHexString(value.Value.Span), value.ContentType).ShouldBe(("00FF", "text/plain"));
    }

    [Fact]
    public async Task A_conditional_write_needs_the_present_tags()
    {
        string tag = (await client.PutIfReadMatchesAsync(Key, Milk, [])).Value.Tag.ShouldNotBeNull();
        (await client.PutIfReadMatchesAsync(Key, Milk, [])).Error.ShouldNotBeNull().Tags.ShouldBe([tag]);
        (await client.DeleteIfReadMatchesAsync(Key, [tag])).Error.ShouldBeNull();
        (await client.GetAsync(Key)).Value.Found.ShouldBeFalse();
    }

    [Fact]
    public async Task An_update_of_a_structure_returns_its_result() =>
        (await client.Bucket(_name).Counter("key").IncrementAsync(5)).Value.Value.ShouldBe(5);

    [Fact]
    public async Task Strong_steps_run_together_and_once()
    {
        StrongStep[] steps = [new(StepKind.Put, "{t}a"u8.ToArray()) { Value = new byte[70_000] }, new(StepKind.Put, "{t}b"u8.ToArray())];
        (await Strong.ExecuteAsync([steps[0], steps[1] with { IfVersion = 9 }])).Value.Succeeded.ShouldBeFalse();
        (await Strong.GetAsync("{t}a")).Value.Version.ShouldBe(0);

        long version = (await Strong.ExecuteAsync(steps, "once")).Value.Steps[0].Version;
        (await Strong.ExecuteAsync(steps, "once")).Value.Succeeded.ShouldBeTrue();

        StepResult read = (await Strong.GetAsync("{t}a")).Value;
        (read.Version, read.Value.Length).ShouldBe((version, 70_000));
        (await Strong.ExecuteAsync([steps[1] with { Kind = StepKind.Keys }])).Value.Steps[0].Keys.Count.ShouldBe(2);
    }

    [Fact]
    public async Task A_lock_passes_to_its_waiter_with_a_larger_token()
    {
        HeldLock first = (await Strong.LockAsync("lock", new() { Lease = Wait.Long })).Value;
        var waits = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<KvResult<HeldLock>> next = Strong.LockAsync("lock", new() { OnWaiting = _ => waits.TrySetResult() }).AsTask();
        await waits.Task.WaitAsync(Wait.Long);

        (await first.ReleaseAsync()).ShouldBeNull();

        await using HeldLock second = (await next).Value;
        second.FencingToken.ShouldBeGreaterThan(first.FencingToken);
    }

    [Fact]
    public async Task The_longest_keys_are_all_listed_and_watched()
    {
        BatchPut[] puts = [.. Enumerable.Range(0, 128).Select(at => new BatchPut(EntryKey.FromText(_name, $"{at}".PadRight(1024, 'k')), Milk))];
        var watch = new WatchQuery(_name) { Cursor = (await client.PollEventsAsync(new WatchQuery(_name))).Value.Cursor };

        (await client.PutManyAsync(puts)).ShouldAllBe(result => result.IsSuccess);

        (await client.AllKeysAsync(new KeyQuery(_name)).ToListAsync()).ShouldBe(puts.Select(put => put.Key), ignoreOrder: true);
        using var over = new CancellationTokenSource(Wait.Long);
        List<EntryKey?> seen = await client.WatchAsync(watch, over.Token).Where(one => one.Kind != KeyEventKind.Progress)
            .Select(one => one.Key).TakeWhile(key => key is not null).Take(puts.Length).ToListAsync();
        seen.Distinct().Count().ShouldBe(puts.Length);
    }

    [Fact]
    public async Task The_most_ids_of_one_call_are_unique_and_can_be_decoded()
    {
        long[] ids = [.. (await client.Ids.NextAsync(IdScheme.Snowflake, IIdService.CountMax)).Value.Ids.Select(long.Parse)];

        ids.Length.ShouldBe(IIdService.CountMax);
        ids.SequenceEqual(ids.Distinct().Order()).ShouldBeTrue();
        (await client.Ids.DecodeAsync(ids[0])).Value.Time.ShouldBe(DateTimeOffset.UtcNow, TimeSpan.FromHours(1));
    }

    [Theory]
    [InlineData("")]
    [InlineData(StrongNames.Prefix)]
    public async Task A_value_of_a_megabyte_is_written_and_read(string prefix)
    {
        (EntryKey key, byte[] value) = (Key with { Bucket = prefix + _name }, new byte[1_000_000]);
        new Random(1).NextBytes(value);

        (await client.PutAsync(key, new PutRequest(value))).Error.ShouldBeNull();

        (await client.GetAsync(key)).Value.Siblings.ShouldHaveSingleItem().Value.Span.SequenceEqual(value).ShouldBeTrue();
    }

    [Fact]
    public async Task A_program_changes_only_the_settings_that_it_names()
    {
        var hour = TimeSpan.FromHours(1);
        await ConfigureAsync(new() { DefaultTtl = hour, W = 2 });

        (await ConfigureAsync(new() { History = hour })).ShouldBe(new() { DefaultTtl = hour, W = 2, History = hour });
        BucketSettings read = (await ConfigureAsync(new() { W = null }))!;
        read.ShouldBe(new() { DefaultTtl = hour, History = hour });
        await ConfigureAsync(new() { R = 1 });
        (await ConfigureAsync(read with { History = null })).ShouldBe(new() { DefaultTtl = hour });
        (await ConfigureAsync(settings: null)).ShouldBeNull();

        async Task<BucketSettings?> ConfigureAsync(BucketSettings? settings)
        {
            (await client.Buckets.ConfigureAsync(_name, settings)).Value.Unconfirmed.ShouldBeEmpty();
            return (await client.Buckets.GetAsync(_name)).Value.Settings;
        }
    }

    [Fact]
    public async Task A_bucket_is_configured_counted_and_emptied()
    {
        var settings = new BucketSettings { LastWriteWins = true, DefaultTtl = TimeSpan.FromHours(1) };
        (await client.Buckets.ConfigureAsync(_name, settings)).Error.ShouldBeNull();
        (await client.PutManyAsync([new(Key, Milk), new(EntryKey.FromText(_name, "other"), Milk)], All)).ShouldAllBe(put => put.IsSuccess);

        (await client.CountKeysAsync(new KeyQuery(_name))).Value.Counted.ShouldBe(2);
        (await client.Buckets.ListAsync()).Value.Single(bucket => bucket.Name == _name).Settings.ShouldBe(settings);
        (await client.Buckets.EmptyAsync(_name)).Error.ShouldBeNull();
        (await client.Buckets.GetAsync(_name)).Value.Keys.ShouldBe(0);
        (await client.Buckets.GetAsync("a b")).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.InvalidBucket);
    }

    [Fact]
    public async Task Bad_requests_are_results_that_name_their_cause()
    {
        KvError?[] errors =
        [
            (await client.GetAsync(EntryKey.FromText("a b", "key"))).Error,
            (await client.GetAsync(Key, new RequestOptions(R: 9))).Error,
            (await client.DeleteAsync(Key, new CausalContext(new byte[30]))).Error,
            (await Strong.ExecuteAsync([])).Error,
            (await client.ListKeysAsync(new KeyQuery("a b"))).Error,
            (await client.PollEventsAsync(new WatchQuery(_name) { Wait = TimeSpan.FromDays(1) })).Error,
            (await client.Ids.NextAsync(IdScheme.UuidV4, 0)).Error,
        ];

        string.Join(' ', errors.Select(error => error?.Slug))
            .ShouldBe("invalid-bucket invalid-quorum invalid-context invalid-update invalid-bucket invalid-timeout invalid-count");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Three_thousand_concurrent_puts_all_succeed()
    {
        IBucket<int> bucket = client.Bucket<int>(_name, new() { Requests = new(Timeout: Wait.Long / 2) });

        await Task.WhenAll(Enumerable.Range(0, 3000).Select(key => bucket.PutAsync($"{key}", key).AsTask()));

        (await bucket.KeysAsync().CountAsync()).ShouldBe(3000);
    }
}
