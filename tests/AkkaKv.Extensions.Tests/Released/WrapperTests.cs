using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Buckets;
using AkkaKv.Extensions.Tests.Support;

namespace AkkaKv.Extensions.Tests.Released;

[Collection(nameof(ClusterFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WrappedBucketTests(ClusterFixture cluster) : BucketContract(new AkkaKvClientWrapper(cluster.Client));

/// <summary>The features of a release still work through the classes that users wrote for it.</summary>
[Collection(nameof(ClusterFixture))]
public sealed class WrapperTests(ClusterFixture cluster)
{
    private readonly string _name = ClusterFixture.NewName();

    public static TheoryData<string> Clients => ["http", "embedded", "akka", "node"];

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task Typed_writes_replace_the_value_although_the_wrapper_drops_their_order(string client)
    {
        var options = new BucketOptions<string> { Serializer = new ValueSerializerWrapper<string>(ValueSerializer.Text) };
        var bucket = new BucketWrapper<string>(Wrapped(client).Bucket(_name, options));

        await bucket.PutAsync("key", "1");
        await bucket.PutAsync("key", "2");
        (await bucket.GetAsync("key")).ShouldBe("2");
        await bucket.PutManyAsync([new("key", "3")]);
        await bucket.UpdateAsync("key", old => old + "!");
        (await bucket.GetAsync("key")).ShouldBe("3!");
        (await bucket.KeysAsync().ToArrayAsync()).ShouldBe(["key"]);
        await bucket.DeleteAsync("key");
        (await bucket.GetAsync("key")).ShouldBeNull();
    }

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task Conditional_writes_and_structures_work(string kind)
    {
        (IAkkaKvClient client, var key, var put) = (Wrapped(kind), EntryKey.FromText(_name, "key"), new PutRequest("1"u8.ToArray()));

        string tag = (await client.PutIfReadMatchesAsync(key, put, [])).Value.Tag!;
        (await client.PutIfReadMatchesAsync(key, put, [])).Error!.Code.ShouldBe(KvErrorCode.PreconditionFailed);
        (await client.PutIfReadMatchesAsync(key, put, [tag])).Value.Siblings.ShouldBe(1);
        (await client.ReplaceAsync(key, put)).Value.Siblings.ShouldBe(1);
        (await client.Bucket(_name).Counter("visits").IncrementAsync(5)).Value.Value.ShouldBe(5);
        (await client.Bucket(_name).Counter("visits").GetAsync()).Value.Value.ShouldBe(5);
    }

    [Theory]
    [MemberData(nameof(Clients))]
    public async Task A_lock_passes_to_its_waiter_although_the_wrapper_drops_the_wait(string client)
    {
        var locks = new StrongBucketWrapper(Wrapped(client).StrongBucket(StrongNames.Prefix + _name));
        HeldLock first = (await locks.LockAsync("lock", new() { Lease = Wait.Long })).Value;
        var waits = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task<KvResult<HeldLock>> next = locks.LockAsync("lock", new() { OnWaiting = _ => waits.TrySetResult() }).AsTask();
        await waits.Task.WaitAsync(Wait.Long);

        (await first.ReleaseAsync()).ShouldBeNull();

        await using HeldLock second = (await next).Value;
        second.FencingToken.ShouldBeGreaterThan(first.FencingToken);
    }

    private AkkaKvClientWrapper Wrapped(string client) => client switch
    {
        "node" => new AkkaKvNodeWrapper(cluster.Nodes[0]),
        "akka" => new AkkaKvClientWrapper(cluster.OverAkka),
        _ => new AkkaKvClientWrapper(cluster.ClientOf(isEmbedded: client == "embedded")),
    };
}
