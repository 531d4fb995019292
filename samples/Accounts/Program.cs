// Three servers with one sharded, persistent actor for each account. The events are in the servers' own AkkaKv nodes.
using Accounts;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence.Query;
using Akka.Remote.Hosting;
using Akka.Streams.Dsl;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence;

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
        foreach (var server in servers)
            node.Members.Add(new AkkaKvMember(server.Name, $"{server.Address.Address}:{server.Address.Port + 100}"));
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
await app.RunAsync();
