using System.Formats.Tar;
using System.IO.Compression;
using Accounts;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;
using AkkaKv.Architecture.Tests;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Persistence.Tests;

/// <summary>Opens the directories of tests/Released/write-journal.</summary>
public sealed class ReleasedJournalTests
{
    [Theory]
    [InlineData("journal-1")]
    [InlineData("journal-2")]
    [InlineData("journal-3")]
    [InlineData("journal-4")]
    public async Task Actors_continue_with_the_events_tags_and_snapshots_of_a_release(string name)
    {
        using var data = new TempDirectory();
        string fixture = Path.Combine(SourceTree.Root, "tests", "Released", $"{name}.tar.gz");
        await using (var archive = new GZipStream(File.OpenRead(fixture), CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(archive, data.Path, overwriteFiles: true);
        AkkaKvMember[] members = [.. FreePorts.Take(3).Select((port, index) => new AkkaKvMember($"bank-{index + 1}", $"127.0.0.1:{port}"))];
        IHost[] servers = [.. members.Select(member => Build(member.Name, data.Of(member.Name), members))];
        try
        {
            await Task.WhenAll(servers.Select(server => server.StartAsync()));
            await CheckAsync(servers[0].Services.GetRequiredService<ActorSystem>()).WaitAsync(Wait.Long);
        }
        finally
        {
            await Task.WhenAll(servers.Select(server => server.StopAsync()));
            Array.ForEach(servers, server => server.Dispose());
        }
    }

    private static async Task CheckAsync(ActorSystem system)
    {
        int[] amounts = [.. Enumerable.Range(1, 320)];
        string id = AccountActor.IdOf("ada");
        var loaded = await Akka.Persistence.Persistence.Instance.Apply(system).SnapshotStoreFor("")
            .Ask<LoadSnapshotResult>(new LoadSnapshot(id, SnapshotSelectionCriteria.Latest, long.MaxValue));
        loaded.Snapshot.Snapshot.ShouldBe(new AccountState(amounts[..300].Sum()));

        var journal = system.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier);
        EventEnvelope[] before = await journal.CurrentEventsByTag(Tagger.Tag, Offset.NoOffset()).RunAsAsyncEnumerable(system).ToArrayAsync();
        before.Select(envelope => ((Booked)envelope.Event).Amount).ShouldBe([.. amounts, 7]);

        var booked = await system.ActorOf(Props.Create(() => new AccountActor("ada"))).Ask<BookResponse>(new BookRequest("ada", 1000));

        booked.ShouldBe(new BookResponse(IsBooked: true, 321, amounts.Sum() + 1000));
        (await AmountsAsync(journal.CurrentEventsByPersistenceId(id, 0, long.MaxValue).RunAsAsyncEnumerable(system)))
            .ShouldBe([.. amounts, 1000]);
        (await AmountsAsync(journal.CurrentEventsByTag(Tagger.Tag, before[^2].Offset).RunAsAsyncEnumerable(system))).ShouldBe([7, 1000]);
        var all = journal.CurrentAllEvents(Offset.NoOffset()).Where(envelope => envelope.Event is Booked);
        (await AmountsAsync(all.RunAsAsyncEnumerable(system))).ShouldBe([.. amounts, 7, 1000]);

        // Programs that were written for an earlier release still call it.
        await journal.MigrateAsync();
    }

    private static ValueTask<int[]> AmountsAsync(IAsyncEnumerable<EventEnvelope> events) =>
        events.Select(envelope => ((Booked)envelope.Event).Amount).ToArrayAsync();

    private static IHost Build(string name, string directory, AkkaKvMember[] members)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddAkkaKv().AddAkka("bank", akka => akka
            .AddHocon("akka.loglevel = ERROR", HoconAddMode.Prepend)
            .AddHocon(Akka.Cluster.Sharding.ClusterSharding.DefaultConfig(), HoconAddMode.Append)
            .AddHocon(ConfigurationFactory.FromResource<Akka.Remote.RemoteSettings>("Akka.Remote.Configuration.Remote.conf"), HoconAddMode.Append)
            .WithAkkaKv(node =>
            {
                (node.NodeName, node.DataDirectory, node.Partitions) = (name, directory, 16);
                Array.ForEach(members, node.Members.Add);
            })
            .WithAkkaKvPersistence(options => options.Journal = journal => journal.AddWriteEventAdapter<Tagger>("tagger", [typeof(Booked)])));
        return builder.Build();
    }
}
