using AkkaKv.Api;
using AkkaKv.Aspire;
using AkkaKv.Extensions.Health;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Microsoft.Extensions.Hosting;

/// <summary>Registers a client with a health check, traces and metrics. See docs/using/extensions.md.</summary>
public static class AspireAkkaKvExtensions
{
    /// <summary>Registers <see cref="IAkkaKvClient"/>, and the health check <c>akkakv-client</c>.</summary>
    /// <param name="builder">The service.</param>
    /// <param name="connectionName">The name of the cluster in the app host. The section <c>NAME:Client</c> has further options.</param>
    /// <param name="configureSettings">Runs after the settings were read from the configuration.</param>
    public static IHostApplicationBuilder AddAkkaKvClient(
        this IHostApplicationBuilder builder, string connectionName, Action<AkkaKvSettings>? configureSettings = null)
    {
        AkkaKvSettings settings = SettingsOf(builder, connectionName, configureSettings);
        AddMonitoring(builder.Services.AddAkkaKvClient(builder.Configuration, connectionName), settings, serviceKey: null);
        return builder;
    }

    /// <summary>Registers a client with the name as its service key, and the health check <c>akkakv-client-NAME</c>.</summary>
    /// <inheritdoc cref="AddAkkaKvClient" path="/param"/>
    public static IHostApplicationBuilder AddKeyedAkkaKvClient(
        this IHostApplicationBuilder builder, string connectionName, Action<AkkaKvSettings>? configureSettings = null)
    {
        AkkaKvSettings settings = SettingsOf(builder, connectionName, configureSettings);
        AddMonitoring(builder.Services.AddKeyedAkkaKvClient(builder.Configuration, connectionName), settings, connectionName);
        return builder;
    }

    private static AkkaKvSettings SettingsOf(IHostApplicationBuilder builder, string connectionName, Action<AkkaKvSettings>? configure)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentException.ThrowIfNullOrEmpty(connectionName);
        var settings = new AkkaKvSettings();
        IConfigurationSection section = builder.Configuration.GetSection("Aspire:AkkaKv");
        section.Bind(settings);
        section.Bind(connectionName, settings);
        configure?.Invoke(settings);
        return settings;
    }

    private static void AddMonitoring(IServiceCollection services, AkkaKvSettings settings, string? serviceKey)
    {
        if (!settings.DisableTracing)
            services.AddOpenTelemetry().WithTracing(traces => traces.AddAkkaKvInstrumentation());
        if (!settings.DisableMetrics)
            services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddAkkaKvInstrumentation());
        if (settings.DisableHealthChecks)
            return;
        services.AddHealthChecks().Add(new HealthCheckRegistration(
            serviceKey is null ? "akkakv-client" : $"akkakv-client-{serviceKey}",
            provider => new ReadHealthCheck(provider.GetRequiredKeyedService<IAkkaKvClient>(serviceKey), settings.HealthCheckBucket)
            {
                MayBeForbidden = settings.HealthCheckBucket == new AkkaKvSettings().HealthCheckBucket,
            },
            failureStatus: null,
            tags: null));
    }
}
