using AkkaKv.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using StackExchange.Redis;

namespace AkkaKv.Extensions.Tests.Support;

/// <summary>One web application for Redis and AkkaKv, in which only the registrations differ. Those with one name share data.</summary>
public static class Shop
{
    public static Task<WebApplication> OnRedisAsync(string connection, string name) => StartAsync(services =>
    {
        var redis = ConnectionMultiplexer.Connect(connection);
        Task<IConnectionMultiplexer> connected = Task.FromResult<IConnectionMultiplexer>(redis);
        services.AddStackExchangeRedisCache(cache => (cache.InstanceName, cache.ConnectionMultiplexerFactory) = (name, () => connected));
        services.AddStackExchangeRedisOutputCache(cache => (cache.InstanceName, cache.Configuration) = (name, connection));
        services.AddDataProtection().PersistKeysToStackExchangeRedis(redis, $"keys-{name}");
        services.AddHealthChecks().AddRedis(redis);
        services.AddSingleton<IConnectionMultiplexer>(_ => redis);
    });

    public static Task<WebApplication> OnAkkaKvAsync(IAkkaKvClient client, string name) => StartAsync(services =>
    {
        services.AddSingleton(client).AddAkkaKvCache($"strong:cache-{name}").AddAkkaKvOutputCache($"strong:pages-{name}");
        services.AddDataProtection().PersistKeysToAkkaKv(key: name);
        services.AddHealthChecks().AddAkkaKv();
    });

    public static T Get<T>(this WebApplication app)
        where T : notnull => app.Services.GetRequiredService<T>();

    /// <summary>Sends a GET with a cookie, and returns after the middleware has stored the session and the response.</summary>
    public static async Task<HttpResponseMessage> VisitAsync(this WebApplication app, string path, string? cookie = null)
    {
        using HttpClient browser = app.GetTestClient();
        if (cookie is not null)
            browser.DefaultRequestHeaders.Add("Cookie", cookie);
        return await browser.GetAsync(path);
    }

    public static async Task<string> TextAsync(this WebApplication app, string path, string? cookie = null)
    {
        using HttpResponseMessage response = await app.VisitAsync(path, cookie);
        return await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync();
    }

    /// <summary>Makes a session's first visit, and returns its cookie.</summary>
    public static async Task<string> NewSessionAsync(this WebApplication app)
    {
        using HttpResponseMessage response = await app.VisitAsync("/session/visit");
        return response.Headers.GetValues("Set-Cookie").Single().Split(';')[0];
    }

    public static WebApplicationBuilder NewBuilder()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseTestServer();
        builder.Services.AddRouting();
        return builder;
    }

    private static async Task<WebApplication> StartAsync(Action<IServiceCollection> addStore)
    {
        WebApplicationBuilder builder = NewBuilder();

        // HybridCache applies its limit of 1 MiB to the payload when it writes, but includes its header when it reads.
        builder.Services.AddSession().AddOutputCache().AddHybridCache(static cache => cache.MaximumPayloadBytes += 4096);
        addStore(builder.Services);
        WebApplication app = builder.Build();

        // The application disposes only what it has resolved.
        app.Services.GetService<IConnectionMultiplexer>();
        app.UseOutputCache().UseWhen(
            static context => context.Request.Path.StartsWithSegments("/session", StringComparison.Ordinal), static on => on.UseSession());
        app.MapHealthChecks("/health");
        app.MapGet("/session/{action}", UseSessionAsync);
        app.MapGet("/page", RenderAsync).CacheOutput(static cache => cache.Expire(TimeSpan.FromHours(1)).Tag("pages"));
        await app.StartAsync();
        return app;
    }

    private static Task RenderAsync(HttpContext context) => context.Response.WriteAsync(ClusterFixture.NewName());

    private static async Task UseSessionAsync(HttpContext context)
    {
        await context.Session.LoadAsync();
        if (context.Request.RouteValues["action"] is "visit")
            context.Session.SetInt32("visits", (context.Session.GetInt32("visits") ?? 0) + 1);
        else if (context.Request.RouteValues["action"] is "clear")
            context.Session.Clear();
        await context.Response.WriteAsync($"{context.Session.GetInt32("visits") ?? 0}");
    }
}
