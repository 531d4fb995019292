using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using AkkaKv.Api;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Layouts;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence;

/// <summary>The state that the three plugins of one bucket share in an actor system.</summary>
internal sealed class PluginContext
{
    // Below Akka's recovery-event-timeout of 30 s, so that a failed recovery names its cause.
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(25);

    // The nodes may need this program to start first. After this time, only its recoveries wait for the check of its settings.
    private static readonly TimeSpan StartPatience = TimeSpan.FromSeconds(10);

    private readonly ActorSystem _system;
    private readonly string _name;
    private readonly Lazy<Task> _accessReport;
    private Task? _check;

    private PluginContext(ActorSystem system, string bucket)
    {
        var stopping = new CancellationTokenSource();
        _ = system.WhenTerminated.ContinueWith(_ => stopping.Cancel(), TaskScheduler.Default);
        (_system, _name, Stopping) = (system, bucket, stopping.Token);
        Bucket = new JournalBucket(StoreOf(system), bucket, TimeProvider.System, text => system.Log.Warning("{0}", text));
        Events = new JournalStore(Bucket, JournalLayout.Default, new LayoutOptions(), Stopping);
        Snapshots = new SnapshotStorage(Bucket);
        _accessReport = new Lazy<Task>(ReportAccessAsync);
        Health = new PluginHealth(Bucket, () => Events.OrderWarning, async () =>
        {
            await CheckAsync();
            await Events.ProbeAsync(Stopping);
        });

        // Entities and singletons have stopped by this phase, and an embedded node still serves.
        CoordinatedShutdown.Get(system).AddTask(CoordinatedShutdown.PhaseClusterExitingDone, $"akkakv-journal-{bucket}", async () =>
        {
            await Events.FlushAsync();
            return Akka.Done.Instance;
        });
    }

    public JournalBucket Bucket { get; }

    public JournalStore Events { get; }

    public SnapshotStorage Snapshots { get; }

    public EntityFences Fences { get; } = new();

    public CancellationToken Stopping { get; }

    public PluginHealth Health { get; }

    public static PluginContext Of(ActorSystem system, Config plugin)
    {
        PluginContext context = Of(system, plugin.GetString("bucket"));
        _ = context._accessReport.Value;
        return context;
    }

    /// <summary>That of another plugin, or this one if the program has no such plugin of AkkaKv.</summary>
    public PluginContext OfPlugin(string id) =>
        _system.Settings.Config.HasPath($"{id}.bucket") ? Of(_system, _system.Settings.Config.GetConfig(id)) : this;

    /// <exception cref="ConfigurationException">The program's settings would hide events from its actors.</exception>
    public static Task CheckStartAsync(ActorSystem system) => system.WithExtension<Registry, Provider>().Start.Value;

    public static IStrongStore StoreOf(ActorSystem system) => system.WithExtension<Registry, Provider>().Store.Value;

    public string StreamOf(string persistenceId) => Bucket.KeyOf(StreamNames.Events, persistenceId);

    /// <summary>Runs a read of a recovery. It gives up when the store has been failing for too long, but not when it is slow.</summary>
    public async Task<T> RecoverAsync<T>(Func<CancellationToken, Task<T>> read)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(Stopping);
        Task<T> reading = ReadAsync(read, abandoned.Token);
        while (!reading.IsCompleted)
        {
            await reading.EndsWithinAsync(ReadTimeout, Bucket.Clock);
            if (!reading.IsCompleted && Bucket.LastError is { } error)
            {
                await abandoned.CancelAsync();
                throw AkkaKvException.From(error);
            }
        }

        return await reading;
    }

    private static PluginContext Of(ActorSystem system, string bucket) => system.WithExtension<Registry, Provider>().Contexts
        .GetOrAdd(bucket, static (name, owner) => new PluginContext(owner, name), system);

    private static async Task ReportAmbiguitiesAsync(ActorSystem system)
    {
        Ambiguity[] all = [.. Ambiguity.AllIn(system.Settings.Config)];
        Array.ForEach(all, one => system.Log.Warning("{0}", one.Text));
        var checks = Task.WhenAll(all.Select(one => Of(system, one.Used).CheckAsync()));
        await checks.WaitAsync(StartPatience, CancellationToken.None).WithoutThrowing();
        if (checks.Exception?.InnerException is ConfigurationException)
            await checks;
    }

    private async Task<T> ReadAsync<T>(Func<CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        await CheckAsync().WaitAsync(cancellation);
        return await read(cancellation);
    }

    // Only a warning, because a program may do without a permission, and may get it while it runs.
    private async Task ReportAccessAsync()
    {
        if (await Bucket.Access.FindMissingAsync(Stopping) is { } missing)
            _system.Log.Warning("{0}", missing);
    }

    // Two checks at once are harmless.
    private Task CheckAsync() => _check is { IsFaulted: false } begun ? begun : _check = RequireNoHiddenEventsAsync();

    // A program that has written to this bucket keeps it.
    private async Task RequireNoHiddenEventsAsync()
    {
        foreach (Ambiguity one in Ambiguity.AllIn(_system.Settings.Config).Where(one => one.Used == _name && one.Ignored != _name))
        {
            if (one.Ignored is { } other && !await CommitLog.ExistsAsync(Bucket, Stopping) && await HasJournalAsync(other))
                throw new ConfigurationException($"Actors would recover empty: {other} has events, and {_name} has none. {one.Text}");
        }
    }

    private async Task<bool> HasJournalAsync(string bucket)
    {
        try
        {
            return await CommitLog.ExistsAsync(Of(_system, bucket).Bucket, Stopping);
        }
        catch (AkkaKvException)
        {
            // The name is invalid, or this user has no access. So this program has no events there.
            return false;
        }
    }

    private static IStrongStore FindStore(ActorSystem system)
    {
        if (system.Settings.Setup.Get<AkkaKvPersistenceSetup>() is { HasValue: true } setup)
            return setup.Value.Store(system);
        bool hasServices = system.Settings.Setup.Get<DependencyResolverSetup>().HasValue;
        return (hasServices ? DependencyResolver.For(system).Resolver.GetService<IAkkaKvClient>() : null)
            ?? throw new ConfigurationException("The journal has no AkkaKv client. Call services.AddAkkaKv() for an embedded node, "
                + $"services.AddAkkaKvClient(...) for servers, or add an {nameof(AkkaKvPersistenceSetup)}.");
    }

    private sealed class Registry(ActorSystem system) : IExtension
    {
        public Lazy<IStrongStore> Store { get; } = new(() => FindStore(system));

        public Lazy<Task> Start { get; } = new(() => ReportAmbiguitiesAsync(system));

        public ConcurrentDictionary<string, PluginContext> Contexts { get; } = new();
    }

    private sealed class Provider : ExtensionIdProvider<Registry>
    {
        public override Registry CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
