using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence.Hosting;
using AkkaKv.Api;

namespace AkkaKv.Persistence;

/// <summary>Akka.Persistence on AkkaKv, for programs on Akka.Hosting.</summary>
public static class AkkaKvPersistenceHosting
{
    /// <summary>Adds a journal, a snapshot store and queries on the <see cref="IAkkaKvClient"/> of the program's services.</summary>
    /// <remarks>An embedded node then serves until its member has left the Akka cluster, so entities can persist until they end.</remarks>
    /// <exception cref="ArgumentException">An option is invalid.</exception>
    public static AkkaConfigurationBuilder WithAkkaKvPersistence(
        this AkkaConfigurationBuilder builder, Action<AkkaKvPersistenceOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var options = new AkkaKvPersistenceOptions();
        configure?.Invoke(options);
        Config config = options.ToConfig();
        return builder
            .AddHocon(Ambiguity.NoteOf(options, config, builder.Configuration.GetOrElse(Config.Empty)), HoconAddMode.Prepend)
            .AddHocon(config, HoconAddMode.Prepend)
            .WithJournal(new HostedJournal(options, config), options.Journal)
            // A missing client fails the start, not the first recovery.
            .WithActors(static (system, registry) => { _ = PluginContext.StoreOf(system); })
            .AddStartup((system, registry) =>
            {
                // It names a missing permission before an actor needs that.
                _ = PluginContext.Of(system, system.Settings.Config.GetConfig($"akka.persistence.journal.{options.Identifier}"));
                return PluginContext.CheckStartAsync(system);
            });
    }

    private sealed class HostedJournal(AkkaKvPersistenceOptions options, Config config) : JournalOptions(options.IsDefaultPlugin)
    {
        public override string Identifier { get; set; } = options.Identifier;

        protected override Config InternalDefaultConfig => config.GetConfig(PluginId);
    }
}

/// <summary>Gives the plugins their client, in place of the program's services.</summary>
/// <param name="store">Called once. The program disposes of the client.</param>
public sealed class AkkaKvPersistenceSetup(Func<ActorSystem, IStrongStore> store) : Setup
{
    internal Func<ActorSystem, IStrongStore> Store { get; } = store ?? throw new ArgumentNullException(nameof(store));
}
