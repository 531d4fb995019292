// AkkaKv's journal on three embedded nodes, beside Akka.Persistence.Sql on PostgreSQL with a synchronous standby.
// Both acknowledge an event when two copies are synced. The three actor systems share this process.
// The seed draws the events and the names of the actors. The worst ratio comes first.
//   dotnet run -c Release --project bench/AkkaKv.Persistence.Benchmarks -- [ROUNDS [SECONDS [SEED [ROW...]]]]
using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Sql;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence;
using AkkaKv.Persistence.Benchmarks;

const int History = 100_000, EventsPerFill = 1000, EventsBefore = 10;
const string Recovery = "recovery of 100,000 events";
int rounds = args.Length > 0 ? int.Parse(args[0]) : 3;
TimeSpan duration = TimeSpan.FromSeconds(args.Length > 1 ? double.Parse(args[1]) : 1.5), patience = duration + TimeSpan.FromSeconds(30);
int seed = args.Length > 2 ? int.Parse(args[2]) : Random.Shared.Next(1_000_000);
var draw = new Random(seed);
byte[] small = EventOf(100), large = EventOf(64 << 10);
List<(double Ratio, string Text)> rows = [];
string[] journals = ["akka.persistence.journal.akkakv", "akka.persistence.journal.sql"];

using var data = new TempDirectory();
using var postgres = new PostgresPair();
Console.WriteLine($"Seed: {seed}. {postgres.Start()}");
ActorSystem[] systems = await EmbeddedNodes.StartAsync(data, CreateSystem);
foreach (string journal in IsChosen(Recovery) ? journals : [])
{
    IActorRef writer = Start(systems[0], "history", journal, small);
    for (int written = 0; written < History;)
        written = await writer.Ask<int>(EventsPerFill, patience);
}

// The first events of a journal create the keys of its logs, and the runtime still compiles.
foreach (string journal in journals)
{
    IActorRef[] first = [.. Enumerable.Range(0, 50).Select(index => Start(systems[0], $"warm-{index}", journal, small))];
    await CountAsync(first, new WriteRequest(Stopwatch.StartNew(), TimeSpan.FromSeconds(5), IsTagged: false));
}

await CompareWritesAsync("100 actors", actors: 100, hosts: 1, isTagged: false, small);
await CompareWritesAsync("1 actor", actors: 1, hosts: 1, isTagged: false, small);
await CompareAsync(Recovery, RecoverAsync);
await CompareWritesAsync("10,000 actors", actors: 10_000, hosts: 1, isTagged: false, small);
await CompareWritesAsync("100 actors on three systems, with a tag", actors: 100, hosts: 3, isTagged: true, small);
await CompareWritesAsync("4 actors, events of 64 KiB", actors: 4, hosts: 1, isTagged: false, large);
Console.WriteLine("\n| events a second | AkkaKv | PostgreSQL | ratio (range of the rounds) |\n|---|---:|---:|---:|");
Console.WriteLine(string.Join('\n', rows.OrderBy(row => row.Ratio).Select(row => row.Text)));
await Task.WhenAll(systems.Select(system => system.Terminate()));

ActorSystem CreateSystem()
{
    Config config = ConfigurationFactory.ParseString($$"""
        akka.loglevel = ERROR
        akka.persistence.journal.sql { connection-string = "{{postgres.ConnectionString}}", provider-name = PostgreSQL, auto-initialize = on }
        akka.persistence.journal.sql.buffer-size = 20000
        """)
        .WithFallback(new AkkaKvPersistenceOptions().ToConfig()).WithFallback(SqlPersistence.DefaultConfiguration).WithFallback(AkkaKvConfig.Base);
    return ActorSystem.Create(
        "bench", BootstrapSetup.Create().WithConfig(config).And(new AkkaKvPersistenceSetup(own => AkkaKvExtension.Of(own).Api)));
}

// The journals take turns, after one round that warms them up. A median would leave out the rounds with a checkpoint.
async Task CompareAsync(string name, Func<string, Task<double>> measure)
{
    if (!IsChosen(name))
        return;
    var results = new List<(double Kv, double Sql)>();
    for (int round = 0; round <= rounds; round++)
        results.Add((await measure(journals[0]), await measure(journals[1])));
    results.RemoveAt(0);
    double[] ratios = [.. results.Select(result => result.Kv / result.Sql)];
    (double kv, double sql) = (results.Average(result => result.Kv), results.Average(result => result.Sql));
    rows.Add((kv / sql, $"| {name} | {kv:N0} | {sql:N0} | {kv / sql:F2} ({ratios.Min():F2} to {ratios.Max():F2}) |"));
}

// The actors keep their events from round to round.
async Task CompareWritesAsync(string name, int actors, int hosts, bool isTagged, byte[] payload)
{
    if (!IsChosen(name))
        return;
    Dictionary<string, IActorRef[]> writers = [];
    foreach (string journal in journals)
    {
        writers[journal] =
            [.. Enumerable.Range(0, actors).Select(index => Start(systems[index % hosts], draw.GetHexString(36), journal, payload))];
        foreach (IActorRef[] some in writers[journal].Chunk(500))
            await CountAsync(some, EventsBefore);
    }

    await CompareAsync(name, async journal =>
    {
        int before = await CountAsync(writers[journal], 0);
        var request = new WriteRequest(Stopwatch.StartNew(), duration, isTagged);
        return (await CountAsync(writers[journal], request) - before) / request.Watch.Elapsed.TotalSeconds;
    });
}

bool IsChosen(string name) => args.Length <= 3 || args.AsSpan(3).Contains(name);

byte[] EventOf(int bytes)
{
    var payload = new byte[bytes];
    draw.NextBytes(payload);
    return payload;
}

async Task<int> CountAsync(IActorRef[] writers, object request) =>
    (await Task.WhenAll(writers.Select(writer => writer.Ask<int>(request, patience)))).Sum();

async Task<double> RecoverAsync(string journal)
{
    var watch = Stopwatch.StartNew();
    int events = await Start(systems[1], "history", journal, small).Ask<int>(0, patience);
    return events == History ? events / watch.Elapsed.TotalSeconds : throw new InvalidOperationException($"Recovered {events} events.");
}

static IActorRef Start(ActorSystem system, string id, string journal, byte[] payload) =>
    system.ActorOf(Props.Create(() => new WriterActor(id, journal, payload)));
