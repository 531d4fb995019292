using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence;
using Growing;

var builder = WebApplication.CreateBuilder(args);
string name = builder.Configuration["Name"] ?? "node-1";
string[] seeds = (builder.Configuration["Seeds"] ?? "127.0.0.1:4081,127.0.0.1:4082,127.0.0.1:4083").Split(',');

builder.Services.AddHealthChecks();
builder.Services.AddAkkaKv().AddAkka("shop", akka => akka
    .WithRemoting(builder.Configuration["Host"] ?? "127.0.0.1", builder.Configuration.GetValue("Port", 4081))
    .WithClustering(new ClusterOptions { SeedNodes = [.. seeds.Select(seed => $"akka.tcp://shop@{seed}")] })
    .AddHocon("akka.cluster.split-brain-resolver.stable-after = 7s", HoconAddMode.Prepend)
    .AddHocon("akka.cluster.sharding.distributed-data.majority-min-cap = 2", HoconAddMode.Prepend)
    .WithAkkaKv(node =>
    {
        (node.NodeName, node.DataDirectory) = (name, $"data/{name}");
        (node.N, node.R, node.W) = (1, 1, 1);
        (node.Bootstrap, node.Join) = (true, builder.Configuration.GetValue("Join", true));
        node.Settings["Akka:MemberEvents"] = "commit";
        node.Settings["Akka:RaiseNTo"] = "3";
        node.Settings["Akka:Sharding"] = "false"; // This program sends nothing to AkkaKv's own region.
    })
    .WithAkkaKvPersistence()
    .WithShardRegion<VisitsActor>(
        "visits",
        page => Props.Create(() => new VisitsActor(page)),
        HashCodeMessageExtractor.Create(maxNumberOfShards: 30, message => message as string),
        new ShardOptions { StateStoreMode = StateStoreMode.DData }));

var app = builder.Build();
app.MapHealthChecks("/healthz");
app.MapPost("/visits/{page:maxlength(40)}", (string page, IRequiredActor<VisitsActor> region) =>
    region.ActorRef.Ask<long>(page, TimeSpan.FromSeconds(5)));
app.MapGet("/members", async (IAkkaKvNode node) => (await node.StatusAsync()).ValueOrDefault is { } status
    ? $"{status.Members.Count} members, N = {status.N}, {status.Phase}"
    : "starting");
await app.RunAsync();

namespace Growing
{
    internal sealed class VisitsActor : ReceivePersistentActor
    {
        public VisitsActor(string page)
        {
            PersistenceId = $"visits-{page}";
            RecoverAny(_ => { });
            Command<string>(_ => Persist("visited", _ => Sender.Tell(LastSequenceNr)));
        }

        public override string PersistenceId { get; }
    }
}
