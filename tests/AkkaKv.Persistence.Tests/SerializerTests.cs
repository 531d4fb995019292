using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Serialization;
using AkkaKv.Api;
using AkkaKv.Persistence.Tests.Storage;

namespace AkkaKv.Persistence.Tests;

/// <summary>Copies from a plugin whose setting <c>serializer</c> keeps private fields, which Akka's default omits.</summary>
public sealed class SerializerTests : IStrongStore
{
    private static readonly JournalCopyOptions Copy = new(PersistencePlugins.Named("source"), PersistencePlugins.Named("akkakv"));

    private readonly FakeStore _source = new();
    private readonly FakeStore _target = new();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_copy_keeps_private_fields(bool isSnapshot)
    {
        await WriteAsync(isSnapshot);
        using ActorSystem system = Start();

        await system.CopyJournalAsync(Copy);

        var target = new PluginClient(system, Copy.To, default);
        $"{(isSnapshot ? (await target.LoadAsync("a", 1))!.Snapshot : (await target.ReplayAsync("a", 1, 1, 1)).Events[0].Payload)}".ShouldBe("kept");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_comparison_fails_if_the_actor_system_has_chosen_a_serializer_that_omits_them(bool isSnapshot)
    {
        await WriteAsync(isSnapshot);
        using ActorSystem system = Start();

        // Akka forgets its choices whenever an extension adds settings, so all are loaded first.
        foreach (PersistencePlugins plugins in new[] { Copy.From, Copy.To })
            await new PluginClient(system, plugins, default).Ids().CountAsync();
        system.Serialization.Serialize(new Hidden(""));

        (await Should.ThrowAsync<InvalidDataException>(() => system.CopyJournalAsync(Copy))).Message.ShouldContain("serializer omits");
    }

    ValueTask<KvResult<StrongResult>> IStrongStore.ExecuteAsync(StrongRequest request, CancellationToken cancellationToken) =>
        new((request.Bucket == "strong:journal.source" ? _source : _target).Run(request.Steps.Single()));

    private async Task WriteAsync(bool isSnapshot)
    {
        using ActorSystem system = Start();
        var source = new PluginClient(system, Copy.From, default);
        await (isSnapshot
            ? source.SaveAsync(new SelectedSnapshot(new SnapshotMetadata("a", 1, DateTime.UnixEpoch), new Hidden("kept")))
            : source.WriteAsync([new Persistent(new Hidden("kept"), 1, "a")]));
    }

    private ActorSystem Start()
    {
        Config config = ConfigurationFactory.ParseString($"""
            akka.loglevel = ERROR
            akka.actor.serializers.fields = "{typeof(FieldSerializer).AssemblyQualifiedName}"
            akka.persistence.journal.source.serializer = fields
            akka.persistence.snapshot-store.source.serializer = fields
            """)
            .WithFallback(new AkkaKvPersistenceOptions().ToConfig())
            .WithFallback(new AkkaKvPersistenceOptions { Identifier = "source", IsDefaultPlugin = false }.ToConfig());
        return ActorSystem.Create("copy", BootstrapSetup.Create().WithConfig(config).And(new AkkaKvPersistenceSetup(_ => this)));
    }

    internal sealed class Hidden(string? text)
    {
        // The journal would refuse the event otherwise.
        [Newtonsoft.Json.JsonIgnore]
        private readonly string? _text = text;

        public override string ToString() => _text ?? "";
    }

    internal sealed class FieldSerializer(ExtendedActorSystem system) : Serializer(system)
    {
        public override int Identifier => 9092;

        public override bool IncludeManifest => false;

        public override byte[] ToBinary(object obj) => Encoding.UTF8.GetBytes($"{obj}");

        public override object FromBinary(byte[] bytes, Type type) => new Hidden(Encoding.UTF8.GetString(bytes));
    }
}
