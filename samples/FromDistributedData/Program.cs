// Writes with Akka.DistributedData, copies everything to AkkaKv, and continues there with the same operations.
using Akka.Actor;
using Akka.Cluster;
using Akka.DistributedData;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using FromDistributedData;
using FlagKey = Akka.DistributedData.FlagKey;
using Update = AkkaKv.Api.Structures.Update;

using var system = ActorSystem.Create("shop", """
    akka.loglevel = WARNING
    akka.actor.provider = cluster
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
    """);
var cluster = Cluster.Get(system);
var before = DistributedData.Get(system);
await WriteAsync(new PNCounterKey("visits"), PNCounter.Empty.Increment(cluster, 41));
await WriteAsync(new ORSetKey<string>("tags"), ORSet<string>.Empty.Add(cluster, "new").Add(cluster, "sale"));
await WriteAsync(new FlagKey("open"), Flag.False.SwitchOn());
await WriteAsync(new PNCounterDictionaryKey<string>("stock"), PNCounterDictionary<string>.Empty.Increment(cluster, "tea", 7));

using var client = AkkaKvClient.Connect(new Uri(args.FirstOrDefault("http://127.0.0.1:7001")));
Bucket after = client.Bucket("ddata-sample");
await new ReplicatorCopy(before.Replicator, after).RunAsync();

// Value throws if a call has failed.
_ = (await after.Counter("visits").IncrementAsync()).Value;
_ = (await after.Set("tags").RemoveAsync("new")).Value;
_ = (await after.Document("stock").UpdateAsync(new Update().Increment("/tea", -1))).Value;
foreach (string key in (string[])["visits", "tags", "open", "stock"])
    Console.WriteLine($"{key}: {(await after.Document(key).GetAsync()).Value.Value?.ToJsonString()}");

Task WriteAsync<T>(IKey<T> key, T value)
    where T : IReplicatedData<T> => before.UpdateAsync(key, value, WriteLocal.Instance);
