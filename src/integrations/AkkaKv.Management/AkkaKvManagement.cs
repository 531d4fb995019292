using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Hosting;
using Akka.Management.Cluster.Bootstrap;
using Akka.Management.Dsl;
using AkkaKv.Node.Hosting;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Management;

/// <summary>Akka.Management for programs that host a node.</summary>
public static class AkkaKvManagement
{
    /// <summary>
    /// Forms the Akka cluster by discovery instead of seeds, serves <c>/alive</c> and <c>/ready</c> on the management port, and
    /// drains the program when it stops (<see cref="AkkaKvHosting.WithAkkaKvDrain"/>).
    /// </summary>
    /// <exception cref="AkkaKvConfigurationException">
    /// The options are invalid. At the start: the program has seeds, or has not called <c>AddHealthChecks</c>; or the port would be
    /// plain beyond loopback, and the node lacks <c>Security:Insecure</c>.
    /// </exception>
    public static AkkaConfigurationBuilder WithAkkaKvManagement(this AkkaConfigurationBuilder builder, ManagementOptions options)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(options);
        if (options.Errors().ToList() is [_, ..] errors)
            throw new AkkaKvConfigurationException(errors);
        return builder
            .AddHocon(ManagementHocon.Of(options, builder.Configuration.GetOrElse(Config.Empty)), HoconAddMode.Prepend)
            .AddHocon(ManagementHocon.Defaults, HoconAddMode.Append)
            .AddSetup(new ManagementSetup(options.Host))
            .WithAkkaKvDrain(TimeSpan.FromMilliseconds(options.DrainMillis))
            .WithHealthCheck("akkakv-member", (system, _, _) => Task.FromResult(CheckMember(system)), tags: [ManagementRoutes.Readiness])
            .WithHealthCheck("akkakv-alive", (system, _, _) => Task.FromResult(CheckNode(system)), tags: [ManagementRoutes.Liveness])
            .AddStartup((system, _) => StartAsync(system, options));
    }

    private static async Task StartAsync(ActorSystem system, ManagementOptions options)
    {
        if (!Cluster.Get(system).Settings.SeedNodes.IsEmpty)
            throw new AkkaKvConfigurationException(["The program has seed nodes, so it would not use discovery. Remove them."]);
        IDependencyResolver services = DependencyResolver.For(system).Resolver;
        if (services.GetService<HealthCheckService>() is not { } checks)
            throw new AkkaKvConfigurationException(["The program has no health checks for /ready. Call services.AddHealthChecks()."]);
        ManagementTls? tls = AkkaKvExtension.Of(system).Tls is { } certificates ? new ManagementTls(certificates) : null;
        ManagementSetup.Of(system)!.IsOpenWithoutTls = tls is null;
        var routes = new ManagementRoutes(Cluster.Get(system), checks, tls);
        await new ManagementPort(routes.AnswerAsync, tls).OpenAsync(system, options, services.GetService<ILoggerFactory>());

        // This call gives the bootstrap its own address.
        AkkaManagement.Get(system).Routes();
        if (tls is null)
            await ClusterBootstrap.Get(system).Start();
        else
            _ = new TlsBootstrap(system, tls).RunAsync();
    }

    private static HealthCheckResult CheckMember(ActorSystem system)
    {
        // The management port opens before the program's web server.
        var program = DependencyResolver.For(system).Resolver.GetService<IHostApplicationLifetime>();
        if (!program.ApplicationStarted.IsCancellationRequested || program.ApplicationStopping.IsCancellationRequested)
            return HealthCheckResult.Unhealthy("The program is starting or stopping.");
        return Cluster.Get(system).SelfMember.Status is MemberStatus.Up
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy("The program is not up in the Akka cluster: it waits for other members, or it leaves.");
    }

    private static HealthCheckResult CheckNode(ActorSystem system) =>
        AkkaKvExtension.Of(system) is { Started.IsFaulted: true } or { Node.Stopped.IsCompleted: true }
            ? HealthCheckResult.Unhealthy("The node has failed and serves no requests. See the log, and restart the program.")
            : HealthCheckResult.Healthy();
}
