// AkkaKv's journal on three embedded nodes, beside Akka.Persistence.Sql on PostgreSQL with a synchronous standby.
// Both acknowledge an event when two copies are synced. The three actor systems share this process.
//   dotnet run -c Release --project bench/AkkaKv.Persistence.Benchmarks -- [ROUNDS [SECONDS [ROW...]]]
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
string[] journals = ["akka.persistence.journal.akkakv", "akka.persistence.journal.sql"];

using var data = new TempDirectory();
using var postgres = new PostgresPair();
Console.WriteLine(postgres.Start());
int[] ports = FreePorts.Take(3);
ActorSystem[] systems = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartSystemAsync));
foreach (string journal in IsChosen(Recovery) ? journals : [])
{
    IActorRef writer = Start(systems[0], "history", journal);
    for (int written = 0; written < History;)
        written = await writer.Ask<int>(EventsPerFill, patience);
}

// The first events of a journal create the keys of its logs, and the runtime still compiles.
foreach (string journal in journals)
{
    IActorRef[] first = [.. Enumerable.Range(0, 50).Select(index => Start(systems[0], $"warm-{index}", journal))];
    await CountAsync(first, new WriteRequest(Stopwatch.StartNew(), TimeSpan.FromSeconds(5), IsTagged: false));
}

Console.WriteLine("| events a second | AkkaKv | PostgreSQL | ratio (range of the rounds) |\n|---|---:|---:|---:|");
await CompareWritesAsync("100 actors", actors: 100, hosts: 1, isTagged: false);
await CompareWritesAsync("1 actor", actors: 1, hosts: 1, isTagged: false);
await CompareAsync(Recovery, RecoverAsync);
await CompareWritesAsync("10,000 actors", actors: 10_000, hosts: 1, isTagged: false);
await CompareWritesAsync("100 actors on three systems, with a tag", actors: 100, hosts: 3, isTagged: true);
await Task.WhenAll(systems.Select(system => system.Terminate()));

async Task<ActorSystem> StartSystemAsync(int self)
{
    Config config = ConfigurationFactory.ParseString($$"""
        akka.loglevel = ERROR
        akka.persistence.journal.sql { connection-string = "{{postgres.ConnectionString}}", provider-name = PostgreSQL, auto-initialize = on }
        akka.persistence.journal.sql.buffer-size = 20000
        """)
        .WithFallback(new AkkaKvPersistenceOptions().ToConfig()).WithFallback(SqlPersistence.DefaultConfiguration).WithFallback(AkkaKvConfig.Base);
    var system = ActorSystem.Create(
        "bench", BootstrapSetup.Create().WithConfig(config).And(new AkkaKvPersistenceSetup(own => AkkaKvExtension.Of(own).Api)));
    var settings = new Dictionary<string, string>
    {
        ["Node:Name"] = $"node-{self}",
        ["Node:DataDirectory"] = data.Of($"node-{self}"),
        ["Node:Loops"] = "1",
        ["Cluster:Partitions"] = "64",
    };
    foreach ((int member, int port) in ports.Index())
        (settings[$"Cluster:Members:{member}:Name"], settings[$"Cluster:Members:{member}:Endpoint"]) = ($"node-{member}", $"127.0.0.1:{port}");
    await AkkaKvExtension.Of(system).StartAsync(AkkaKvOptions.Of(settings));
    return system;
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
    Console.WriteLine($"| {name} | {kv:N0} | {sql:N0} | {kv / sql:F2} ({ratios.Min():F2} to {ratios.Max():F2}) |");
}

// The actors keep their events from round to round.
async Task CompareWritesAsync(string name, int actors, int hosts, bool isTagged)
{
    if (!IsChosen(name))
        return;
    Dictionary<string, IActorRef[]> writers = [];
    foreach (string journal in journals)
    {
        writers[journal] = [.. Enumerable.Range(0, actors).Select(index => Start(systems[index % hosts], $"{Guid.NewGuid()}", journal))];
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

bool IsChosen(string name) => args.Length <= 2 || args.AsSpan(2).Contains(name);

async Task<int> CountAsync(IActorRef[] writers, object request) =>
    (await Task.WhenAll(writers.Select(writer => writer.Ask<int>(request, patience)))).Sum();

async Task<double> RecoverAsync(string journal)
{
    var watch = Stopwatch.StartNew();
    int events = await Start(systems[1], "history", journal).Ask<int>(0, patience);
    return events == History ? events / watch.Elapsed.TotalSeconds : throw new InvalidOperationException($"Recovered {events} events.");
}

static IActorRef Start(ActorSystem system, string id, string journal) => system.ActorOf(Props.Create(() => new WriterActor(id, journal)));
