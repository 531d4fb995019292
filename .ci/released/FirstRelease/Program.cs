// Calls the library as a program of the first release did, and prints expected.txt. It needs the local cluster.
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Hosting;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Core.Ids;
using AkkaKv.Host.AkkaNet.Gateway;
using AkkaKv.Host.AkkaNet.Hosting;
using AkkaKv.Ids;

CancellationToken cancellation = CancellationToken.None;
var url = new Uri("http://127.0.0.1:7001");
using var client = AkkaKvClient.Connect(url);
var key = EntryKey.FromText("first", "alice");

var read = await client.GetAsync(key, RequestOptions.Default, cancellation);
var write = await client.PutAsync(key, new PutRequest("[]"u8.ToArray(), "application/json", read.Context), new(W: 2), cancellation);
ContextReply head = await client.HeadAsync(key, RequestOptions.Default, cancellation: cancellation);
Show("values", read.Found, read.Siblings.Count, write.Siblings, write.Quorum!.Needed, head.Found);
GetReply refused = await client.GetAsync(key, new RequestOptions(R: 9), cancellation);
Show("refused", refused.Error!.Slug, refused.Siblings.Count);
IdsReply ids = await client.Ids.NextAsync(IdSchemes.Parse("uuid-v4")!.Value, 2, cancellation);
Show("ids", ids.Ids.Count, (await client.Ids.DecodeAsync(5, cancellation)).Info!.Sequence, WorkerGrant.AssignedByHand(17, 0).Worker);
Show("one node", (await client.HealthOfAsync(url, cancellation)).Health!.Node);
Show("report", (await client.ReportOfAsync(url, cancellation)).Report!.Members.Count);
Show("no repair", (await client.RepairOfAsync(url, cancellation)).Repair is { Repair: null, IsComplete: true });
await UseAsync(client);
Show("repair", (await client.StartRepairOfAsync(url, cancellation)).Repair!.IsComplete, await client.RepairAsync(cancellation) is not null);

var zone = new ClusterChange("zone", "node-1", new ClusterMember("node-1", Zone: "east"));
Show("stage", (await client.StageAsync(zone, takenBack: false, cancellation)).Done);
Show("plan", (await client.PlanAsync(cancellation)).Plan!.Staged.Count);
Show("unstage", (await client.StageAsync(zone, takenBack: true, cancellation)).Done, (await client.PlanAsync(cancellation)).Plan is null);
Show("nothing staged", (await client.CommitAsync(1, cancellation)).Done, (await client.AbortAsync([], cancellation)).IsKnown);

Config hocon = ConfigurationFactory.ParseString("""
    akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 4070 }
    akka.cluster.seed-nodes = ["akka.tcp://program@127.0.0.1:4070"]
    akkakv.cluster { n = 1, r = 1, w = 1, partitions = 8, members = [{ name = solo, endpoint = "127.0.0.1:4170" }] }
    akkakv.node { name = solo, host = akka }
    """);
HostApplicationBuilder builder = Host.CreateApplicationBuilder();
builder.Services.AddAkkaKv();
builder.Services.AddAkka("program", akka => akka.AddHocon(hocon, HoconAddMode.Prepend).WithAkkaKv(AkkaKvOptions.FromHocon(hocon)));
using IHost host = builder.Build();
await host.StartAsync();
await UseAsync(host.Services.GetRequiredService<IAkkaKv>());
await AskAsync(host.Services.GetRequiredService<IRequiredActor<AkkaKvGateway>>().ActorRef);
await AskAsync(host.Services.GetRequiredService<ActorSystem>().ActorSelection("akka.tcp://akkakv@127.0.0.1:7201/user/akkakv-gateway"));
await host.StopAsync();

async Task UseAsync(IAkkaKv kv)
{
    var own = EntryKey.FromText("first", "bob");
    PutReply put = await kv.PutAsync(own, new PutRequest("tea"u8.ToArray()), RequestOptions.Default, cancellation);
    Sibling value = (await kv.GetAsync(own, RequestOptions.Default, cancellation)).Siblings.Single(sibling => !sibling.Deleted);
    PutReply deleted = await kv.DeleteAsync(own, put.Context, RequestOptions.Default, cancellation);
    Show("interface", Encoding.UTF8.GetString(value.Value.Span), value.Tag == put.Tag, deleted.Error is null);
    Show(
        (await kv.HealthAsync(cancellation)).Node,
        (await kv.ClusterAsync(cancellation))!.Phase,
        (await kv.MembersAsync(cancellation)).Count,
        (await kv.RingAsync(cancellation)).N,
        (await kv.ReportAsync(cancellation)).Members.Count,
        (await kv.PlacementAsync(own, RequestOptions.Default, cancellation)).Placement!.Owners.Count);
}

static async Task AskAsync(ICanTell gateway)
{
    await gateway.Ask<KvWritten>(new KvPut("first", "actor", [7], "text/plain"));
    KvGot got = await gateway.Ask<KvGot>(new KvGet("first", "actor"));
    KvWritten malformed = await gateway.Ask<KvWritten>(new KvDelete("first", "actor", "?"));
    await gateway.Ask<KvWritten>(new KvDelete("first", "actor", got.Context));
    KvGot deleted = await gateway.Ask<KvGot>(new KvGet("first", "actor"));
    Show("gateway", got.Values[0].Value[0], got.Values[0].ContentType!, malformed.Error!.Slug, deleted.Values.Count);
}

static void Show(string name, params object[] facts) => Console.WriteLine($"> {name}: {string.Join(' ', facts)}");
