using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Api.Spelling;
using AkkaKv.Node.Events;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Node.Hosting;

/// <summary>A node in a local actor system of its own. It starts when it is made, so a container without a host can use it too.</summary>
internal sealed class SingleNode : IDisposable, IAsyncDisposable
{
    private readonly ActorSystem _system = ActorSystem.Create(
        "akkakv", ConfigurationFactory.ParseString($"akka.loglevel = WARNING\n{AkkaKvHosting.ShutdownHocon}"));

    public SingleNode(AkkaKvOptions options, ILogger logger)
    {
        Extension = AkkaKvExtension.Of(_system);
        try
        {
            Extension.Begin(options with { Log = happened => Write(logger, happened) });
        }
        catch
        {
            _system.Dispose();
            throw;
        }
    }

    public AkkaKvExtension Extension { get; }

    public Task StopAsync() => CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance);

    public void Dispose() => Task.Run(StopAsync).GetAwaiter().GetResult();

    public ValueTask DisposeAsync() => new(StopAsync());

    private static void Write(ILogger logger, NodeEvent happened)
    {
        LogLevel level = happened.Level == NodeEventLevel.Error ? LogLevel.Error
            : happened.Level == NodeEventLevel.Warning ? LogLevel.Warning : LogLevel.Information;
        logger.Log(level, new EventId((int)happened.Id, happened.Id.ToString()), "{Text}", VisibleText.Of(happened.Text));
    }
}

/// <summary>Lets all other hosted services use the node, whatever the order of their registration is.</summary>
internal sealed class SingleNodeLifetime(SingleNode node) : IHostedLifecycleService
{
    public Task StartingAsync(CancellationToken cancellationToken) => node.Extension.Started.WaitAsync(cancellationToken);

    public Task StartAsync(CancellationToken cancellationToken) => StartingAsync(cancellationToken);

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        node.Extension.AnnounceStop();
        return Task.CompletedTask;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => node.StopAsync();
}
