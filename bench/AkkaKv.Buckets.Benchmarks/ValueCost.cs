using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Buckets.Benchmarks;

/// <summary>A put and a get of an ordinary record, in this build and in another one, which runs in the same process.</summary>
internal static class ValueCost
{
    private static readonly Order Sample = new(
        Guid.NewGuid(), "Ada Lovelace", DateTimeOffset.UtcNow, new("12 St James's Square", "London"), [new("tea", 2, 4.5m), new("milk", 1, 1.2m)]);

    public static async Task CompareAsync(string directory)
    {
        DirectoryInfo data = Directory.CreateTempSubdirectory("akkakv-values-");
        var (otherNode, others) = StartIn(new Build(directory), Path.Combine(data.FullName, "other"));
        var (ownNode, own) = StartIn(new Build(AppContext.BaseDirectory), Path.Combine(data.FullName, "own"));
        await using (otherNode)
        await using (ownNode)
        {
            Console.WriteLine("| µs for a put and a get | other build | this build | ratio |");
            foreach ((string name, Func<ValueTask> call) in own)
                await Rounds.PrintAsync(name, others[name], call);
        }

        data.Delete(recursive: true);
    }

    public static (IAsyncDisposable Node, Dictionary<string, Func<ValueTask>> Calls) Start(string directory)
    {
        ServiceProvider node = new ServiceCollection()
            .AddAkkaKvSingleNode(directory, new Dictionary<string, string> { ["Store:Kind"] = "memory" }).BuildServiceProvider();
        IAkkaKvClient client = node.GetRequiredService<IAkkaKvClient>();
        IValueSerializer<Order> generated = ValueSerializer.Json(OrderJson.Default.Order);
        IValueSerializer<Order> reflected = ValueSerializer.Json<Order>(new System.Text.Json.JsonSerializerOptions());
        (IBucket<Order> plain, IBucket<Order> withContext) = (client.Bucket<Order>("orders"), client.Bucket("orders", OrderJson.Default.Order));
        return (node, new()
        {
            ["only JSON, reflection"] = () => ConvertAsync(reflected),
            ["only JSON, context"] = () => ConvertAsync(generated),
            ["node in memory, reflection"] = () => StoreAsync(plain),
            ["node in memory, context"] = () => StoreAsync(withContext),
        });
    }

    private static (IAsyncDisposable, Dictionary<string, Func<ValueTask>>) StartIn(Build build, string directory) =>
        ((IAsyncDisposable, Dictionary<string, Func<ValueTask>>))build.LoadFromAssemblyPath(typeof(ValueCost).Assembly.Location)
            .GetType(typeof(ValueCost).FullName!)!.GetMethod(nameof(Start))!.Invoke(null, [directory])!;

    private static ValueTask ConvertAsync(IValueSerializer<Order> serializer)
    {
        _ = serializer.Deserialize(serializer.Serialize(Sample));
        return default;
    }

    private static async ValueTask StoreAsync(IBucket<Order> orders)
    {
        await orders.PutAsync("key", Sample);
        _ = await orders.GetAsync("key");
    }

    private sealed class Build(string directory) : AssemblyLoadContext
    {
        protected override Assembly? Load(AssemblyName name) => name.Name!.StartsWith("AkkaKv", StringComparison.Ordinal)
            ? LoadFromAssemblyPath(Path.Combine(directory, $"{name.Name}.dll"))
            : null;
    }
}

#pragma warning disable CA1852 // Most programs do not seal their records, and open ones need a check of their runtime type.
internal record Order(Guid Id, string Customer, DateTimeOffset PlacedAt, Address Address, List<Line> Lines);

internal record Address(string Street, string City);

internal record Line(string Sku, int Amount, decimal Price);

[JsonSerializable(typeof(Order))]
internal sealed partial class OrderJson : JsonSerializerContext;
