using System.Threading.RateLimiting;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Extensions.Caching;
using AkkaKv.Extensions.DataProtection;
using AkkaKv.Extensions.Health;
using AkkaKv.Extensions.Keys;
using AkkaKv.Extensions.RateLimiting;
using AkkaKv.Locks;
using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>The services of ASP.NET Core on the registered <see cref="IAkkaKvClient"/>. See docs/using/extensions.md.</summary>
public static class AkkaKvIntegrations
{
    private const string CacheBucket = "strong:cache";

    /// <summary>Registers <see cref="IDistributedCache"/> and <see cref="IBufferDistributedCache"/> on a strong bucket.</summary>
    public static IServiceCollection AddAkkaKvCache(this IServiceCollection services, string bucket = CacheBucket)
    {
        StrongKeyNames.CheckBucket(bucket);
        return services.AddLogging()
            .AddSingleton(new UsedCache(bucket))
            .AddSingleton(provider => new HybridTags(
                ClientOf(provider), CacheStoreOf(provider, bucket), bucket, provider.GetService<HybridCache>, LogOf(provider)))
            .AddSingleton<IBufferDistributedCache>(provider =>
                new DistributedCache(CacheStoreOf(provider, bucket), provider.GetRequiredService<HybridTags>(), LogOf(provider)))
            .AddSingleton<IDistributedCache>(static provider => provider.GetRequiredService<IBufferDistributedCache>());

        static ILogger<DistributedCache> LogOf(IServiceProvider provider) => provider.GetRequiredService<ILogger<DistributedCache>>();
    }

    /// <summary>Adds output caching, with its responses and tags in a strong bucket.</summary>
    public static IServiceCollection AddAkkaKvOutputCache(this IServiceCollection services, string bucket = "strong:output-cache")
    {
        StrongKeyNames.CheckBucket(bucket);
        return services.AddSingleton<IOutputCacheStore>(provider => new OutputCacheStore(CacheStoreOf(provider, bucket))).AddOutputCache();
    }

    /// <summary>Stores the key ring under one key of a strong bucket, where it is synced to disk and never expires.</summary>
    /// <remarks>The keys are readable by all users of the bucket, unless a <c>ProtectKeysWith</c> method encrypts them.</remarks>
    public static IDataProtectionBuilder PersistKeysToAkkaKv(
        this IDataProtectionBuilder builder, string bucket = "strong:data-protection", string key = "key-ring")
    {
        ArgumentNullException.ThrowIfNull(builder);
        StrongKeyNames.CheckBucket(bucket);
        ArgumentException.ThrowIfNullOrEmpty(key);
        builder.Services.AddOptions<KeyManagementOptions>().Configure<IServiceProvider>(
            (options, provider) => options.XmlRepository = new KeyRingStore(ClientOf(provider).StrongBucket(bucket), key));
        return builder;
    }

    /// <summary>
    /// Registers <see cref="IDistributedLockProvider"/>, and its <see cref="IStrongBucket"/> for a <see cref="LeaderService"/> unless
    /// another one is registered.
    /// </summary>
    public static IServiceCollection AddAkkaKvLocks(
        this IServiceCollection services, string bucket = StrongBuckets.Locks, LockOptions? options = null)
    {
        StrongKeyNames.CheckBucket(bucket);
        services.TryAddSingleton(BucketOf);
        return services.AddSingleton<IDistributedLockProvider>(provider => new AkkaKvLockProvider(BucketOf(provider), options));

        IStrongBucket BucketOf(IServiceProvider provider) => ClientOf(provider).StrongBucket(bucket);
    }

    /// <summary>Adds a check that reads one key from a quorum of its owners.</summary>
    /// <param name="builder">The application's checks.</param>
    /// <param name="bucket">Any bucket that the application may read.</param>
    /// <param name="name">The name of the check. An embedded node has its own check, named <c>akkakv</c>.</param>
    /// <param name="failureStatus">Null for unhealthy.</param>
    /// <param name="tags">For selecting checks.</param>
    /// <param name="timeout">Null leaves it to the client's deadline.</param>
    public static IHealthChecksBuilder AddAkkaKv(
        this IHealthChecksBuilder builder,
        string bucket = CacheBucket,
        string name = "akkakv-read",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null,
        TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(bucket);
        return builder.Add(new HealthCheckRegistration(name, CheckOf, failureStatus, tags, timeout));

        ReadHealthCheck CheckOf(IServiceProvider provider) => new(ClientOf(provider), bucket)
        {
            MayBeForbidden = bucket == CacheBucket && provider.GetService<UsedCache>()?.Bucket != bucket,
        };
    }

    /// <summary>Adds a policy that gives each partition, such as a user or an address, one limit across all processes.</summary>
    public static RateLimiterOptions AddAkkaKvLimiter(
        this RateLimiterOptions limiters, string policyName, Func<HttpContext, string> partitionOf, AkkaKvRateLimiterOptions options)
    {
        ArgumentNullException.ThrowIfNull(limiters);
        ArgumentNullException.ThrowIfNull(partitionOf);
        ArgumentNullException.ThrowIfNull(options);
        options.Check();
        string prefix = Uri.EscapeDataString(policyName) + "/";
        return limiters.AddPolicy(policyName, context =>
        {
            (IAkkaKvClient client, TimeProvider clock) = (ClientOf(context.RequestServices), ClockOf(context.RequestServices));
            return RateLimitPartition.Get(partitionOf(context), name => new AkkaKvRateLimiter(client, prefix + name, options, clock));
        });
    }

    private static CacheStore CacheStoreOf(IServiceProvider provider, string bucket) => new(ClientOf(provider), bucket, ClockOf(provider));

    private static TimeProvider ClockOf(IServiceProvider provider) => provider.GetService<TimeProvider>() ?? TimeProvider.System;

    private static IAkkaKvClient ClientOf(IServiceProvider provider) => provider.GetService<IAkkaKvClient>()
        ?? throw new InvalidOperationException(
            "No IAkkaKvClient is registered. Call services.AddAkkaKvClient(configuration), or services.AddAkkaKv() for an embedded node.");

    private sealed record UsedCache(string Bucket);
}
