// Servers with one sharded, persistent actor for each account. The events are in the servers' own AkkaKv nodes.
using Accounts;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using Akka.Streams.Dsl;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence;
using MemberEventMode = AkkaKv.Node.Settings.MemberEventMode;

var builder = WebApplication.CreateBuilder(args);
var servers = (builder.Configuration["Servers"] ?? "127.0.0.1:4071,127.0.0.1:4072,127.0.0.1:4073").Split(',')
    .Select((address, index) => (Name: $"bank-{index + 1}", Address: System.Net.IPEndPoint.Parse(address))).ToArray();
var self = servers[builder.Configuration.GetValue("Server", 1) - 1];

builder.Services.AddAkkaKv().AddAkka("bank", akka => akka
    .WithRemoting(self.Address.Address.ToString(), self.Address.Port)
    .WithClustering(new ClusterOptions { SeedNodes = [.. servers.Select(server => $"akka.tcp://bank@{server.Address}")] })
    .WithAkkaKv(node =>
    {
        node.NodeName = self.Name;
        node.DataDirectory = Path.Combine(builder.Configuration["Data"] ?? "data", self.Name);
        node.Partitions = 16;
        node.Settings["Security:Insecure"] = builder.Configuration["Insecure"] ?? "false";
        if (builder.Configuration.GetValue("Grow", false))
        {
            // The first server begins alone, and each further one joins when it starts.
            (node.N, node.R, node.W, node.Endpoint) = (1, 1, 1, EndpointOf(self.Address));
            (node.Bootstrap, node.Join, node.MemberEvents) = (self == servers[0], self != servers[0], MemberEventMode.Commit);
            node.Settings["Akka:RaiseNTo"] = "3";
            return;
        }

        foreach (var server in servers)
            node.Members.Add(new AkkaKvMember(server.Name, EndpointOf(server.Address)));
    })
    .WithAkkaKvPersistence(options => options.Journal = journal => journal.AddWriteEventAdapter<Tagger>("tagger", [typeof(Booked)]))
    // By default, a cluster of three places no shard while one server is down.
    .AddHocon($"akka.cluster.sharding.distributed-data.majority-min-cap = 2\n{builder.Configuration["Hocon"]}", HoconAddMode.Prepend)
    .WithShardRegion<AccountActor>(
        "accounts",
        account => Props.Create(() => new AccountActor(account)),
        HashCodeMessageExtractor.Create(maxNumberOfShards: 12, message => (message as BookRequest)?.Account),
        new ShardOptions
        {
            StateStoreMode = StateStoreMode.DData,
            RememberEntities = true,
            RememberEntitiesStore = RememberEntitiesStore.Eventsourced,
        }));
builder.Services.AddSingleton<TotalsProjection>().AddHostedService(services => services.GetRequiredService<TotalsProjection>());

var app = builder.Build();
var timeout = TimeSpan.FromSeconds(3);
app.MapPost("/accounts/{account:maxlength(40)}/{amount:int}", async (string account, int amount, IRequiredActor<AccountActor> region) =>
{
    try
    {
        BookResponse response = await region.ActorRef.Ask<BookResponse>(new BookRequest(account, amount), timeout);
        return response.IsBooked ? Results.Ok(response) : Results.Conflict(response);
    }
    catch (AskTimeoutException)
    {
        return Results.Problem("The account did not respond. The amount may still be booked.", statusCode: 503);
    }
});
app.MapGet("/accounts/{account:maxlength(40)}", (string account, ActorSystem system) => system
    .ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier)
    .CurrentEventsByPersistenceId(AccountActor.IdOf(account), 0, long.MaxValue)
    .Select(envelope => (Booked)envelope.Event)
    .RunAsAsyncEnumerable(system));
app.MapGet("/totals", async (TotalsProjection projection, CancellationToken aborted) => (await projection.ReadAsync(aborted)).Totals);
app.MapGet("/running", async (IRequiredActor<AccountActor> region) =>
    (await region.ActorRef.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, timeout)).Shards.SelectMany(shard => shard.EntityIds));
app.MapGet("/members", async (IAkkaKvNode node) =>
{
    ClusterStatus status = (await node.StatusAsync()).Value;
    return new { status.Members.Count, status.N, IsSettled = status.Phase == TopologyPhase.Settled };
});

// A real program protects these routes.
if (app.Configuration.GetValue("Admin", false))
{
    app.MapPost("/admin/backup", (IAkkaKvNode node) => node.BackupAsync("backups"));
    app.MapPost("/admin/restore", (IAkkaKvNode node) => node.RestoreAsync("backups", new RestoreOptions { DeleteOthers = true }));
    app.MapPost("/admin/migrate", async (ActorSystem system) =>
    {
        await system.ReadJournalFor<AkkaKvReadJournal>(AkkaKvReadJournal.Identifier).MigrateAsync();
        return Results.Ok("migrated");
    });
}

await app.RunAsync();

static string EndpointOf(System.Net.IPEndPoint remoting) => $"{remoting.Address}:{remoting.Port + 100}";
