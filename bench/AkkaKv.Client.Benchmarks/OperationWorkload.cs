using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Client.Options;
using AkkaKv.ClusterClient;

namespace AkkaKv.Client.Benchmarks;

/// <summary>The operations of <see cref="IAkkaKvClient"/>, through any client. A failed call ends the process.</summary>
internal sealed class OperationWorkload(IAkkaKvClient client, IDisposable owned) : IWorkload
{
    private const int Keys = 1000;
    private const int BatchKeys = 100;
    private const int LargeKeys = 8;

    private static readonly PutRequest Small = ValueOf(100);
    private static readonly PutRequest Large = ValueOf(1_000_000);

    public static OperationWorkload OverHttp(AkkaKvClientOptions options)
    {
        var http = new AkkaKvClient(options, TimeProvider.System, new Random(1));
        return new(http, http);
    }

    /// <summary>With Akka's default frame size.</summary>
    public static OperationWorkload OverAkka(string contact)
    {
        var system = ActorSystem.Create("bench", ConfigurationFactory
            .ParseString("akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }")
            .WithFallback("akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }")
            .WithFallback(AkkaKvClusterClient.Config));
        return new(AkkaKvClusterClient.Connect(system, contact), system);
    }

    public void Dispose() => owned.Dispose();

    /// <summary>Runs an operation for a number of milliseconds. The reads need the keys of the writes before them.</summary>
    public async Task<object> RunAsync(string command, int number)
    {
        (int callers, Func<int, Task<KvError?>> call) = OperationOf(command);
        var watch = Stopwatch.StartNew();
        int[] counts = await Task.WhenAll(Enumerable.Range(0, callers).Select(async caller =>
        {
            int calls = 0;
            for (var random = new Random(caller); watch.ElapsedMilliseconds < number; calls++)
            {
                if (await call(random.Next(Keys)) is { } error)
                    throw new AkkaKvException(error);
            }

            return calls;
        }));
        return new { rate = counts.Sum() / watch.Elapsed.TotalSeconds };
    }

    private static PutRequest ValueOf(int bytes)
    {
        var value = new byte[bytes];
        new Random(bytes).NextBytes(value);
        return new PutRequest(value, "application/octet-stream") { LastWriteWins = true };
    }

    private static EntryKey KeyOf(string bucket, int number) => EntryKey.FromText(bucket, $"key-{number % Keys}");

    private static EntryKey[] BatchOf(int first) => [.. Enumerable.Range(first, BatchKeys).Select(static one => KeyOf("small", one))];

    private static async Task<KvError?> ErrorOfAsync<T>(ValueTask<KvResult<T>> call)
        where T : class => (await call).Error;

    private static async Task<KvError?> ErrorOfAsync<T>(ValueTask<IReadOnlyList<KvResult<T>>> calls)
        where T : class => (await calls).Select(static one => one.Error).FirstOrDefault(static error => error is not null);

    private (int Callers, Func<int, Task<KvError?>> Call) OperationOf(string name) => name switch
    {
        "put" => (48, key => ErrorOfAsync(client.PutAsync(KeyOf("small", key), Small))),
        "get" => (48, key => ErrorOfAsync(client.GetAsync(KeyOf("small", key)))),
        "put-100-keys" => (4, key => ErrorOfAsync(client.PutManyAsync([.. BatchOf(key).Select(static one => new BatchPut(one, Small))]))),
        "get-100-keys" => (4, key => ErrorOfAsync(client.GetManyAsync(BatchOf(key)))),
        "put-1-MB" => (2, key => ErrorOfAsync(client.ReplaceAsync(KeyOf("large", key % LargeKeys), Large))),
        "get-1-MB" => (4, key => ErrorOfAsync(client.GetAsync(KeyOf("large", key % LargeKeys)))),
        "increment" => (48, key => ErrorOfAsync(client.UpdateAsync(KeyOf("counters", key), new Update().Increment("")))),
        "strong-put" => (48, key => ErrorOfAsync(client.PutAsync(KeyOf("strong:small", key), Small with { LastWriteWins = null }))),
        "strong-get" => (48, key => ErrorOfAsync(client.GetAsync(KeyOf("strong:small", key)))),
        "list" => (2, _ => ErrorOfAsync(client.ListKeysAsync(new KeyQuery("small")))),
        "count" => (2, _ => ErrorOfAsync(client.CountKeysAsync(new KeyQuery("small")))),
        "ids" => (48, _ => ErrorOfAsync(client.Ids.NextAsync(IdScheme.Snowflake, 1))),
        _ => throw new ArgumentException($"There is no operation {name}.", nameof(name)),
    };
}
