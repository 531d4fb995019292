using System.Net;
using System.Threading.RateLimiting;
using AkkaKv.Api;
using AkkaKv.Extensions.RateLimiting;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Extensions.Tests.RateLimiting;

[Collection(nameof(ClusterFixture))]
public sealed class RateLimiterTests(ClusterFixture cluster)
{
    private readonly FakeTimeProvider _clock = new();
    private readonly AkkaKvRateLimiterOptions _options =
        new() { PermitLimit = 10, Window = TimeSpan.FromHours(1), Bucket = "strong:" + ClusterFixture.NewName() };

    [Fact]
    public async Task Concurrent_requests_on_all_nodes_get_exactly_the_limit_in_each_window()
    {
        RateLimiter[] limiters = [LimiterOf(cluster.Client), .. cluster.Nodes.Select(LimiterOf)];
        _clock.Advance(TimeSpan.FromMinutes(15));
        for (int window = 0; window < 2; window++, _clock.Advance(_options.Window))
        {
            RateLimitLease[] leases = await Task.WhenAll(Enumerable.Range(0, 40).Select(at => limiters[at % 4].AcquireAsync().AsTask()));
            leases.Count(static lease => lease.IsAcquired).ShouldBe(10);
            leases.First(static lease => !lease.IsAcquired).TryGetMetadata(MetadataName.RetryAfter, out TimeSpan wait).ShouldBeTrue();
            wait.ShouldBe(TimeSpan.FromMinutes(45));
        }

        limiters.Sum(static limiter => limiter.GetStatistics()!.TotalFailedLeases).ShouldBe(60);
        EntryKey counter = await cluster.Client.AllKeysAsync(new KeyQuery(_options.Bucket)).SingleAsync();
        (await cluster.Client.GetAsync(counter)).Value.Siblings.Single().ExpiresAt.ShouldNotBeNull();
    }

    [Fact]
    public async Task A_refused_request_for_several_permits_takes_none()
    {
        foreach ((int permits, bool isGranted) in new[] { (7, true), (4, false), (0, true), (3, true), (0, false) })
            (await LimiterOf(cluster.Client).AcquireAsync(permits)).IsAcquired.ShouldBe(isGranted);
    }

    [Fact]
    public async Task An_exhausted_limiter_needs_no_cluster_and_an_outage_grants_only_with_FailOpen()
    {
        bool isDown = false;
        IAkkaKvClient client = InterceptedClient.Of(
            cluster.Client, (_, call) => isDown && call is StrongRequest ? InterceptedClient.Failed<StrongResult>() : null);
        using AkkaKvRateLimiter limiter = LimiterOf(client), open = new(client, "ada", _options with { FailOpen = true }, _clock);
        (await limiter.AcquireAsync(10)).IsAcquired.ShouldBeTrue();
        isDown = true;
        (await limiter.AcquireAsync()).IsAcquired.ShouldBeFalse();
        _clock.Advance(_options.Window);
        await Assert.ThrowsAnyAsync<AkkaKvException>(() => limiter.AcquireAsync().AsTask());
        (await open.AcquireAsync(10)).IsAcquired.ShouldBeTrue();
        (await open.AcquireAsync()).IsAcquired.ShouldBeFalse();
        _clock.Advance(_options.Window / 2);
        open.IdleDuration.ShouldBeNull("a partition that is dropped would get a new quota");
        _clock.Advance(_options.Window / 2);
        open.IdleDuration.ShouldNotBeNull();
    }

    [Fact]
    public async Task The_middleware_limits_each_partition_across_servers()
    {
        await using WebApplication first = await StartAsync(cluster.Client), second = await StartAsync(cluster.Embedded);
        (await first.VisitAsync("/ada")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await second.VisitAsync("/ada")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await first.VisitAsync("/ada")).StatusCode.ShouldBe(HttpStatusCode.TooManyRequests);
        (await first.VisitAsync("/bob")).StatusCode.ShouldBe(HttpStatusCode.OK);
    }

    private AkkaKvRateLimiter LimiterOf(IAkkaKvClient client) => new(client, "ada", _options, _clock);

    private async Task<WebApplication> StartAsync(IAkkaKvClient client)
    {
        WebApplicationBuilder builder = Shop.NewBuilder();
        builder.Services.AddSingleton(client).AddSingleton<TimeProvider>(_clock).AddRateLimiter(limits => limits
            .AddAkkaKvLimiter("user", static context => context.Request.Path, _options with { PermitLimit = 2 }).RejectionStatusCode = 429);
        WebApplication app = builder.Build();
        app.UseRateLimiter();
        app.MapGet("/{user}", static _ => Task.CompletedTask).RequireRateLimiting("user");
        await app.StartAsync();
        return app;
    }
}
