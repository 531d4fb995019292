using System.Diagnostics;
using System.Diagnostics.Metrics;
using AkkaKv.AspNetCore;

namespace AkkaKv.Server.Routes;

/// <summary>Routes with services of their own, built at their first request. A node without such requests never loads their code.</summary>
/// <param name="host">The services of the web application.</param>
/// <param name="add">Adds the services that the routes need.</param>
/// <param name="map">Adds the routes.</param>
internal sealed class LazyRoutes(IServiceProvider host, Action<IServiceCollection> add, Action<IEndpointRouteBuilder> map)
{
    private readonly Lock _gate = new();
    private volatile Task<RequestDelegate>? _built;

    public async Task AnswerAsync(HttpContext context) =>
        await (await (_built is { IsFaulted: false } built ? built : BuildAsync()))(context);

    // The request may be on an event loop. A build that has failed, perhaps for lack of descriptors, is repeated.
    private Task<RequestDelegate> BuildAsync()
    {
        lock (_gate)
            return _built = _built is { IsFaulted: false } built ? built : Task.Run(Build);
    }

    private RequestDelegate Build()
    {
        IServiceCollection collection = new ServiceCollection()
            .AddSingleton(RouteServices.Of(host))
            .AddSingleton(host.GetRequiredService<ILoggerFactory>())
            .AddSingleton(host.GetRequiredService<IMeterFactory>())
            .AddSingleton(host.GetRequiredService<DiagnosticListener>())
            .AddLogging()
            .AddRoutingCore();
        add(collection);
        ServiceProvider services = collection.BuildServiceProvider();
        host.GetRequiredService<IHostApplicationLifetime>().ApplicationStopped.Register(services.Dispose);
        RequestDelegate routes = new ApplicationBuilder(services).UseRouting().UseEndpoints(map).Build();
        return context =>
        {
            context.RequestServices = services;
            return routes(context);
        };
    }
}
