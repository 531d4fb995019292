using System.Text.Json;
using AkkaKv.Client.Benchmarks;
using AkkaKv.Client.Options;

// Reads one command a line, and writes one line of JSON for each. A broken promise ends the process with an exception.
if (args is not [("rate" or "soak" or "operations") and var mode, var version, var urls])
{
    Console.Error.WriteLine("Run client.py or interfaces.py of bench/compare, or bench/soak/client.py. They start this program.");
    return 2;
}

var options = new AkkaKvClientOptions
{
    Endpoints = [.. urls.Split(',').Select(static url => new Uri(url))],
    UseHttp2 = version == "2",
    CombineCalls = version != "1.1, not combined",
};
using IWorkload workload = mode switch
{
    "rate" => new RateWorkload(options),
    "soak" => new SoakWorkload(options),
    _ => version.StartsWith("akka", StringComparison.Ordinal) ? OperationWorkload.OverAkka(version) : OperationWorkload.OverHttp(options),
};

// The main thread waits for the input, so that no thread of the pool does.
while (Console.ReadLine()?.Split(' ') is [var command, var number])
    Console.WriteLine(JsonSerializer.Serialize(workload.RunAsync(command, int.Parse(number, provider: null)).GetAwaiter().GetResult()));
return 0;
