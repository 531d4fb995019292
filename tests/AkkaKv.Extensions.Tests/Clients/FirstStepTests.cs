using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Extensions.Tests.Clients;

[Collection(nameof(ClusterFixture))]
public sealed class FirstStepTests(ClusterFixture cluster)
{
    [Fact]
    public async Task A_value_that_is_stored_as_its_base_type_is_reported_once()
    {
        (IAkkaKvClient client, string name) = (cluster.InMemory.Client, ClusterFixture.NewName());
        (Action<string> usual, var warnings) = (ValueSerializer.OnWarning, new ConcurrentQueue<string>());
        ValueSerializer.OnWarning = warnings.Enqueue;
        try
        {
            await client.Bucket<Animal>(name).PutManyAsync([new("a", new Animal()), new("b", new Dog(1)), new("c", new Dog(2))]);
            await client.Bucket<Animal[]>(name).PutAsync("a", [new Cat(9)]);
            await client.Bucket(name, (JsonTypeInfo<Animal>)JsonSerializerOptions.Default.GetTypeInfo(typeof(Animal))).PutAsync("a", new Hen(3));
            await client.Bucket<Plant>(name).PutAsync("a", new Tree(4));
        }
        finally
        {
            ValueSerializer.OnWarning = usual;
        }

        warnings.Select(text => text[text.IndexOf('[', StringComparison.Ordinal)..])
            .ShouldBe(new[] { "Dog", "Cat", "Hen" }.Select(type => $"[JsonDerivedType(typeof({type}), \"{type}\")] to Animal."));
        (await client.Bucket<Plant>(name).GetAsync("a")).ShouldBe(new Tree(4));
    }

    [Theory]
    [InlineData(KvErrorCode.Forbidden, "strong:cache", false, HealthStatus.Healthy)]
    [InlineData(KvErrorCode.Forbidden, "strong:cache", true, HealthStatus.Unhealthy)]
    [InlineData(KvErrorCode.Forbidden, "carts", false, HealthStatus.Unhealthy)]
    [InlineData(KvErrorCode.Unauthenticated, "strong:cache", false, HealthStatus.Unhealthy)]
    public async Task Health_needs_no_grant_for_a_cache_that_the_program_lacks(KvErrorCode code, string bucket, bool caches, HealthStatus status)
    {
        IServiceCollection services = new ServiceCollection().AddLogging().AddHealthChecks().AddAkkaKv(bucket).Services
            .AddSingleton(InterceptedClient.Of(cluster.Embedded, (_, _) => new ValueTask<KvResult<EntrySnapshot>>(new KvError(code, "No."))));
        await using ServiceProvider program = (caches ? services.AddAkkaKvCache() : services).BuildServiceProvider();

        (await program.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Status.ShouldBe(status);
    }

    private record Animal;

    private sealed record Dog(int Tricks) : Animal;

    private sealed record Cat(int Lives) : Animal;

    private sealed record Hen(int Eggs) : Animal;

    [JsonDerivedType(typeof(Tree), "Tree")]
    private record Plant;

    private sealed record Tree(int Rings) : Plant;
}
