// AkkaKv's journal on three embedded nodes, beside Akka.Persistence.Sql on PostgreSQL with a synchronous standby.
// Both acknowledge an event when two copies are synced. The three actor systems share this process.
//   dotnet run -c Release --project bench/AkkaKv.Persistence.Benchmarks -- [ROUNDS [SECONDS]]
using System.Diagnostics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Persistence.Sql;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence;
using AkkaKv.Persistence.Benchmarks;

const int History = 100_000, EventsPerFill = 1000;
int rounds = args.Length > 0 ? int.Parse(args[0]) : 3;
TimeSpan duration = TimeSpan.FromSeconds(args.Length > 1 ? double.Parse(args[1]) : 1.5), patience = duration + TimeSpan.FromSeconds(30);
string[] journals = ["akka.persistence.journal.akkakv", "akka.persistence.journal.sql"];

using var data = new TempDirectory();
using var postgres = new PostgresPair();
Console.WriteLine(postgres.Start());
int[] ports = FreePorts.Take(3);
ActorSystem[] systems = await Task.WhenAll(Enumerable.Range(0, 3).Select(StartSystemAsync));
foreach (string journal in journals)
{
    IActorRef writer = Start(systems[0], "history", journal);
    for (int written = 0; written < History;)
        written = await writer.Ask<int>(EventsPerFill, patience);
}

Console.WriteLine("| events a second | AkkaKv | PostgreSQL | ratio (range of the rounds) |\n|---|---:|---:|---:|");
await CompareAsync("1 actor", journal => WriteAsync(journal, actors: 1, hosts: 1, isTagged: false));
await CompareAsync("1,000 actors", journal => WriteAsync(journal, actors: 1000, hosts: 1, isTagged: false));
await CompareAsync("100 actors", journal => WriteAsync(journal, actors: 100, hosts: 1, isTagged: false));
await CompareAsync("100 actors on three systems", journal => WriteAsync(journal, actors: 100, hosts: 3, isTagged: false));
await CompareAsync("100 actors on three systems, with a tag", journal => WriteAsync(journal, actors: 100, hosts: 3, isTagged: true));
await CompareAsync("recovery of 100,000 events", RecoverAsync);
await Task.WhenAll(systems.Select(system => system.Terminate()));

async Task<ActorSystem> StartSystemAsync(int self)
{
    Config config = ConfigurationFactory.ParseString($$"""
        akka.loglevel = ERROR
        akka.persistence.journal.sql { connection-string = "{{postgres.ConnectionString}}", provider-name = PostgreSQL, auto-initialize = on }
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

// The journals take turns, after one round that warms them up.
async Task CompareAsync(string name, Func<string, Task<double>> measure)
{
    var results = new List<(double Kv, double Sql)>();
    for (int round = 0; round <= rounds; round++)
        results.Add((await measure(journals[0]), await measure(journals[1])));
    results.RemoveAt(0);
    double[] ratios = [.. results.Select(result => result.Kv / result.Sql)];
    Console.WriteLine($"| {name} | {Median(results.Select(result => result.Kv)):N0} | {Median(results.Select(result => result.Sql)):N0} "
        + $"| {Median(ratios):F2} ({ratios.Min():F2} to {ratios.Max():F2}) |");
}

double Median(IEnumerable<double> values) => values.Order().ElementAt(rounds / 2);

async Task<double> WriteAsync(string journal, int actors, int hosts, bool isTagged)
{
    IActorRef[] writers = [.. Enumerable.Range(0, actors).Select(index => Start(systems[index % hosts], $"{Guid.NewGuid()}", journal))];
    await Task.WhenAll(writers.Select(writer => writer.Ask<int>(0, patience)));
    var request = new WriteRequest(Stopwatch.StartNew(), duration, isTagged);
    return (await Task.WhenAll(writers.Select(writer => writer.Ask<int>(request, patience)))).Sum() / request.Watch.Elapsed.TotalSeconds;
}

async Task<double> RecoverAsync(string journal)
{
    var watch = Stopwatch.StartNew();
    int events = await Start(systems[1], "history", journal).Ask<int>(0, patience);
    return events == History ? events / watch.Elapsed.TotalSeconds : throw new InvalidOperationException($"Recovered {events} events.");
}

static IActorRef Start(ActorSystem system, string id, string journal) => system.ActorOf(Props.Create(() => new WriterActor(id, journal)));
