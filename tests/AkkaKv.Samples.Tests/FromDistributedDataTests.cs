using Akka.Actor;
using Akka.DistributedData;
using AkkaKv.Api.Structures;
using FromDistributedData;

namespace AkkaKv.Samples.Tests;

[Collection(nameof(SharedCluster))]
public sealed class FromDistributedDataTests(SharedCluster cluster)
{
    [Fact]
    public async Task The_program_continues_with_the_copied_values()
    {
        await SampleCalls.RunMainAsync<ReplicatorCopy>(cluster.Urls.Split(',')[0]);

        (await ReadAsync("ddata-sample", "visits", "tags", "open", "stock"))
            .ShouldBe("""{"$counter":42} {"$set":["sale"]} {"$flag":true} {"tea":{"$counter":6}}""");
    }

    [Fact]
    public async Task A_repeated_copy_counts_nothing_twice_and_an_unknown_type_is_refused()
    {
        using var system = ActorSystem.Create("copy", """
            akka { loglevel = ERROR, actor.provider = cluster, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            """);
        var self = Akka.Cluster.Cluster.Get(system);
        var data = DistributedData.Get(system);
        await WriteAsync(new GCounterKey("a"), GCounter.Empty.Increment(self, 3));
        await WriteAsync(new GSetKey<string>("b"), GSet.Create("x"));
        await WriteAsync(new LWWRegisterKey<string>("c"), new LWWRegister<string>(self.SelfUniqueAddress, "x"));
        await WriteAsync(new LWWDictionaryKey<string, string>("d"), LWWDictionary<string, string>.Empty.SetItem(self, "$set", "x"));
        await WriteAsync(
            new ORMultiValueDictionaryKey<string, string>("e"), ORMultiValueDictionary<string, string>.Empty.AddItem(self, "k", "x"));
        var copy = new ReplicatorCopy(data.Replicator, cluster.Client.Bucket("copied"));

        await copy.RunAsync();
        await copy.RunAsync();

        (await ReadAsync("copied", "a", "b", "c", "d", "e"))
            .ShouldBe("""{"$counter":3} {"$set":["x"]} "x" {"$$set":"x"} {"k":{"$set":["x"]}}""");
        await WriteAsync(new GSetKey<int>("numbers"), GSet.Create(1));
        (await Should.ThrowAsync<NotSupportedException>(copy.RunAsync)).Message.ShouldStartWith("numbers has the type");

        Task WriteAsync<T>(IKey<T> key, T value)
            where T : IReplicatedData<T> => data.UpdateAsync(key, value, WriteLocal.Instance).WaitAsync(SampleApp.Patience);
    }

    private async Task<string> ReadAsync(string bucket, params string[] keys) => string.Join(' ', await Task.WhenAll(
        keys.Select(async key => (await cluster.Client.Bucket(bucket).Document(key).GetAsync()).Value.Value?.ToJsonString())));
}
