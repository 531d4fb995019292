using AkkaKv.Api;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace AkkaKv.Extensions.Tests.Clients;

[Collection(nameof(ClusterFixture))]
public sealed class FirstStepTests(ClusterFixture cluster)
{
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
}
