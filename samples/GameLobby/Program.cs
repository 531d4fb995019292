// Three game servers with one sharded actor for each room. Each server embeds an AkkaKv node, so there is no database to run.
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Node.Hosting;
using GameLobby;

var builder = WebApplication.CreateBuilder(args);
int self = builder.Configuration.GetValue("Server", 1);
int firstPort = builder.Configuration.GetValue("FirstPort", 4061);
var servers = Enumerable.Range(0, 3).Select(index => (Name: $"lobby-{index + 1}", Port: firstPort + index)).ToArray();

builder.Services.AddAkka("lobby", akka => akka
    .WithRemoting("127.0.0.1", servers[self - 1].Port)
    .WithClustering(new ClusterOptions { SeedNodes = [.. servers.Select(server => $"akka.tcp://lobby@127.0.0.1:{server.Port}")] })
    .WithAkkaKv(node =>
    {
        node.NodeName = servers[self - 1].Name;
        node.DataDirectory = Path.Combine(builder.Configuration["Data"] ?? "data", node.NodeName);
        node.Partitions = 32;
        foreach (var server in servers)
            node.Members.Add(new AkkaKvMember(server.Name, $"127.0.0.1:{server.Port + 100}"));
    })

    // By default, a cluster of three places no shard while one server is down.
    .AddHocon("akka.cluster.sharding.distributed-data.majority-min-cap = 2", HoconAddMode.Prepend)
    .WithShardRegion<RoomActor>(
        "rooms",
        (_, _, resolver) => _ => resolver.Props<RoomActor>(),
        HashCodeMessageExtractor.Create(maxNumberOfShards: 30, message => (message as RoomRequest)?.Room),
        new ShardOptions { StateStoreMode = StateStoreMode.DData }));
builder.Services.AddAkkaKv();
builder.Services.AddSingleton(services => services.GetRequiredService<IAkkaKvClient>()
    .Bucket("strong:rooms", new BucketOptions<Room> { TimeToLive = TimeSpan.FromHours(1) }));
builder.Services.AddHealthChecks();

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapPut("/rooms/{room:maxlength(40)}/{player:maxlength(40)}", (string room, string player, IRequiredActor<RoomActor> rooms) =>
    AskAsync(rooms, new JoinRequest(room, player)));
app.MapDelete("/rooms/{room:maxlength(40)}/{player:maxlength(40)}", (string room, string player, IRequiredActor<RoomActor> rooms) =>
    AskAsync(rooms, new LeaveRequest(room, player)));

// The list comes from the store, so it starts no actor.
app.MapGet("/rooms", (IBucket<Room> rooms, CancellationToken aborted) =>
    rooms.ScanAsync("", aborted).Take(100).Select(entry => new { Room = entry.Key, entry.Value!.Players }));
await app.RunAsync();

// Joining and leaving may be repeated, so a client retries after a 503.
static async Task<IResult> AskAsync(IRequiredActor<RoomActor> rooms, RoomRequest request)
{
    try
    {
        return await rooms.ActorRef.Ask<RoomResponse>(request, TimeSpan.FromSeconds(3)) switch
        {
            { Error: { } error } => Results.Problem(error, statusCode: StatusCodes.Status503ServiceUnavailable),
            { Players: var players } when request is JoinRequest && !players.Contains(request.Player) => Results.Conflict(players),
            { Players: var players } => Results.Ok(players),
        };
    }
    catch (AskTimeoutException)
    {
        return Results.Problem("The room may be moving to another server. Try again.", statusCode: StatusCodes.Status503ServiceUnavailable);
    }
}
