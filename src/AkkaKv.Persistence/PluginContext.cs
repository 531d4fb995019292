using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.DependencyInjection;
using Akka.Event;
using Akka.Serialization;
using AkkaKv.Api;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence;

/// <summary>The state that the three plugins of one bucket share in an actor system.</summary>
internal sealed class PluginContext
{
    // Below Akka's recovery-event-timeout of 30 s, so that a failed recovery names its cause.
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(25);

    private readonly ActorSystem _system;

    private PluginContext(ActorSystem system, string bucket)
    {
        var stopping = new CancellationTokenSource();
        _ = system.WhenTerminated.ContinueWith(_ => stopping.Cancel(), TaskScheduler.Default);
        (_system, Stopping) = (system, stopping.Token);
        Bucket = new JournalBucket(StoreOf(system), bucket, TimeProvider.System, text => system.Log.Warning("{0}", text));
        Events = new EventStore(Bucket, JournalLayout.Default, Stopping);
        Snapshots = new SnapshotStorage(Bucket);
    }

    public JournalBucket Bucket { get; }

    public EventStore Events { get; }

    public SnapshotStorage Snapshots { get; }

    public CancellationToken Stopping { get; }

    public static PluginContext Of(ActorSystem system, Config plugin) => system.WithExtension<Registry, Provider>().Contexts
        .GetOrAdd(plugin.GetString("bucket"), static (bucket, owner) => new PluginContext(owner, bucket), system);

    public static IStrongStore StoreOf(ActorSystem system) => system.WithExtension<Registry, Provider>().Store.Value;

    public string StreamOf(string persistenceId) => Bucket.KeyOf(StreamNames.Events, persistenceId);

    public Payload Serialize(object value)
    {
        Serializer serializer = _system.Serialization.FindSerializerFor(value);
        return new Payload
        {
            Serializer = serializer.Identifier,
            Manifest = Serialization.ManifestFor(serializer, value) ?? "",
            Data = Google.Protobuf.ByteString.CopyFrom(_system.Serialization.Serialize(value)),
        };
    }

    public object Deserialize(Payload payload) =>
        _system.Serialization.Deserialize(payload.Data.ToByteArray(), payload.Serializer, payload.Manifest);

    /// <summary>Runs a read of a recovery. It gives up when the store has been failing for too long, but not when it is slow.</summary>
    public async Task<T> RecoverAsync<T>(Func<CancellationToken, Task<T>> read)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(Stopping);
        Task<T> reading = read(abandoned.Token);
        while (!reading.IsCompleted)
        {
            await ((Task)reading).WaitAsync(ReadTimeout, Bucket.Clock, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!reading.IsCompleted && Bucket.LastError is { } error)
            {
                await abandoned.CancelAsync();
                throw AkkaKvException.From(error);
            }
        }

        return await reading;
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

        public ConcurrentDictionary<string, PluginContext> Contexts { get; } = new();
    }

    private sealed class Provider : ExtensionIdProvider<Registry>
    {
        public override Registry CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
