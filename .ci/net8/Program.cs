// Uses the packages on the .NET 8 runtime. The argument is the URL of a node.
using AkkaKv.Api.Buckets;
using AkkaKv.Client;
using AkkaKv.Ids;

using var client = AkkaKvClient.Connect(new Uri(args[0]));
Console.Write($".NET {Environment.Version.Major}");
foreach (string name in new[] { "lists", "strong:lists" })
{
    IBucket<int[]> lists = client.Bucket<int[]>(name);
    await lists.PutAsync("a", [1]);
    await lists.UpdateAsync("a", old => [.. old!, 2]);
    Console.Write($"; {name} {string.Join('+', (await lists.GetAsync("a"))!)}");
}

await foreach (Entry<int[]> entry in client.Bucket<int[]>("lists").ScanAsync())
    Console.Write($"; key {entry.Key}");

using FileMark mark = FileMark.Open("ids");
var ids = new SnowflakeSource(new() { Grant = WorkerGrant.AssignedByHand(17, 0), Mark = mark, Clock = TimeProvider.System });
Console.WriteLine($"; ids grow {ids.Next() < ids.Next()}");
