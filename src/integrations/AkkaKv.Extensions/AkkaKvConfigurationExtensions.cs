using AkkaKv.Api;
using AkkaKv.Extensions.Configuration;

namespace Microsoft.Extensions.Configuration;

/// <summary>Settings from AkkaKv.</summary>
public static class AkkaKvConfigurationExtensions
{
    /// <summary>Adds each key of a bucket, such as <c>Shop:Currency</c>, as a setting with its UTF-8 value, and follows changes.</summary>
    /// <remarks>The caller owns the client. Disposing the configuration or the client ends the watch.</remarks>
    public static IConfigurationBuilder AddAkkaKv(
        this IConfigurationBuilder builder, IAkkaKvClient client, string bucket, AkkaKvConfigurationOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(client);
        ArgumentException.ThrowIfNullOrEmpty(bucket);
        options ??= new AkkaKvConfigurationOptions();
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(options.RetryDelay, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(options.RetryDelay, TimeSpan.FromHours(1));
        return builder.Add(new BucketConfigurationSource(client, bucket, options));
    }
}
