using System.Text.Json;
using AkkaKv.Client.Benchmarks;
using AkkaKv.Client.Benchmarks.Operations;
using AkkaKv.Client.Options;

// Reads one command a line, and writes one line of JSON for each. A broken promise ends the process with an exception.
using IWorkload? workload = args switch
{
    ["soak", var version, var urls] => new SoakWorkload(OptionsOf(urls) with { UseHttp2 = version == "2" }),
    ["operations", var seed, var urls, var contact] => new OperationWorkload(NumberOf(seed), new Interfaces(OptionsOf(urls), contact)),
    ["memcached", var seed, var ports] => new MemcachedWorkload(NumberOf(seed), [.. ports.Split(',').Select(NumberOf)]),
    _ => null,
};
if (workload is null)
{
    Console.Error.WriteLine("Run interfaces.py or memcached.py of bench/compare, or bench/soak/client.py. They start this program.");
    return 2;
}

// The main thread waits for the input, so that no thread of the pool does.
while (Console.ReadLine()?.Split(' ') is [var command, var number])
    Console.WriteLine(JsonSerializer.Serialize(workload.RunAsync(command, NumberOf(number)).GetAwaiter().GetResult()));
return 0;

static int NumberOf(string text) => int.Parse(text, provider: null);

static AkkaKvClientOptions OptionsOf(string urls) => new() { Endpoints = [.. urls.Split(',').Select(static url => new Uri(url))] };
