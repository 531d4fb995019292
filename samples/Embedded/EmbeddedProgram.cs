using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Management;
using AkkaKv.Node.Hosting;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Embedded;

/// <summary>The program, built and not yet started.</summary>
public static class EmbeddedProgram
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Reads the settings of appsettings.json, the environment and the command line.</summary>
    public static WebApplication Build(string[] args)
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
        ConfigurationManager configuration = builder.Configuration;
        builder.Services.AddAkka("program", akka => akka
            .WithRemoting(configuration.GetSection("Remote").Get<RemoteOptions>()!)
            .WithClustering(new ClusterOptions { SeedNodes = configuration.GetSection("Seeds").Get<string[]>() })
            .WithDiscovery(configuration.GetSection("Management"))
            .WithAkkaKv(configuration.GetSection("AkkaKv"))
            .WithActorSystemLivenessCheck()
            .WithActors((system, registry, resolver) =>
            {
                registry.Register<VisitsActor>(system.ActorOf(resolver.Props<VisitsActor>(), "visits"));
                registry.Register<CartsActor>(system.ActorOf(resolver.Props<CartsActor>(), "carts"));
            }));
        builder.Services.AddAkkaKv();
        builder.Services.AddHealthChecks();
        builder.Services.AddOpenTelemetry()
            .WithMetrics(metrics => metrics.AddAkkaKvInstrumentation())
            .WithTracing(traces => traces.AddSource("Microsoft.AspNetCore").AddAkkaKvInstrumentation());
        if (configuration["OTEL_EXPORTER_OTLP_ENDPOINT"] is not null)
            builder.Services.AddOpenTelemetry().UseOtlpExporter();
        WebApplication app = builder.Build();
        app.UseAkkaKvDrain();
        MapEndpoints(app);
        return app;
    }

    // With the section "Management" the programs find each other by discovery instead of "Seeds".
    private static AkkaConfigurationBuilder WithDiscovery(this AkkaConfigurationBuilder akka, IConfigurationSection section) =>
        section.Get<ManagementOptions>() is { } options
            ? akka.AddHocon("akka.cluster.seed-nodes = []", HoconAddMode.Prepend).WithAkkaKvManagement(options)
            : akka;

    private static void MapEndpoints(WebApplication app)
    {
        // Without logins or a policy, the routes serve only this machine.
        if (app.Configuration.GetValue<bool>("OpenRoutes"))
            app.MapAkkaKv("/akkakv").AllowAnonymous();
        else
            app.MapAkkaKv("/akkakv");
        app.MapHealthChecks("/livez", new HealthCheckOptions { Predicate = check => check.Tags.Contains("liveness") });
        app.MapHealthChecks("/healthz", new HealthCheckOptions { Predicate = check => check.Tags.Contains("ready") });
        app.MapPost("/visits/{page}", async (string page, IRequiredActor<VisitsActor> visits) =>
            Results.Ok(await visits.ActorRef.Ask<int>(new CountVisit(page), Timeout)));
        app.MapGet("/carts/{owner}", async (string owner, IRequiredActor<CartsActor> carts) =>
            AnswerOf(await carts.ActorRef.Ask<KvGetResponse>(new ReadCart(owner), Timeout)));
    }

    private static IResult AnswerOf(KvGetResponse cart)
    {
        if (cart.Error is { } error)
            return Results.Problem(error.Detail, statusCode: StatusCodes.Status503ServiceUnavailable);
        return cart.Siblings switch
        {
            [] => Results.NotFound(),
            [var sibling] => Results.Bytes(sibling.Value.ToArray(), sibling.ContentType),
            var siblings => Results.Json(siblings, statusCode: StatusCodes.Status300MultipleChoices),
        };
    }
}
