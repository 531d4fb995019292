using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Keys;

/// <summary>Batches and listings by the .NET client and the command line, against real nodes.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ManyKeysTests(ITestOutputHelper output)
{
    private const int Unavailable = 5;

    private static readonly EntryKey[] Keys = [.. Enumerable.Range(0, 1200).Select(number => EntryKey.FromText("b", $"key-{number}"))];

    [Fact]
    public Task A_listing_finds_each_key_once_while_nodes_die_and_return() => ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
    {
        using var client = AkkaKvClient.Connect([.. cluster.Nodes.Select(node => node.Url)]);
        await PutAsync(client, Keys[..600]);

        // The third node misses half of the keys and all deletes.
        await cluster.Nodes[2].KillAsync();
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[0], 2);
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[1], 2);
        await PutAsync(client, Keys[600..]);
        var reads = await client.GetManyAsync(Keys[..100]);
        (await client.DeleteManyAsync([.. Keys.Zip(reads, (key, read) => new BatchDelete(key, read.Value.Context))]))
            .Select(result => result.Error).ShouldAllBe(error => error == null);
        KeyList first = (await client.ListKeysAsync(new KeyQuery("b") { Limit = 300 })).Value;

        // One owner is not a quorum.
        await cluster.Nodes[0].KillAsync();
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[1], 1);
        string cursor = $"{first.NextCursor:x16}";
        string refusal = await RunAsync(cluster.Nodes[1], $"keys -b b --cursor {cursor}", Unavailable);
        refusal.ShouldContain("Keys may be missing");
        refusal.ShouldContain($"Continue with --cursor {cursor}");

        cluster.Nodes[2].Start();
        await cluster.Nodes[2].WaitReadyAsync();
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[1], 2);
        await ProcessCluster.WaitReachableAsync(cluster.Nodes[2], 2);
        List<EntryKey> rest = await client.AllKeysAsync(new KeyQuery("b") { Cursor = first.NextCursor!.Value }).ToListAsync();
        first.Keys.Concat(rest).Select(key => key.NameText).Order().ShouldBe(Keys[100..].Select(key => key.NameText).Order());
        (await RunAsync(cluster.Nodes[2], "count -b b --prefix key-11")).ShouldContain("110");
        (await RunAsync(cluster.Nodes[2], "keys -b b --prefix key-1199 -o json")).ShouldContain("""{"key":"key-1199"}""");
        await CheckValuesOfAllKindsAsync(client);
    });

    private static async Task CheckValuesOfAllKindsAsync(AkkaKvClient client)
    {
        BatchPut[] puts =
        [
            new(new EntryKey("c", new byte[] { 0, 0xff }), new PutRequest(new byte[] { 0xff }, "image/x-test")),
            new(EntryKey.FromText("c", "largest"), new PutRequest(new byte[1 << 20])),
            new(EntryKey.FromText("c", "large"), new PutRequest(new byte[100_000], ExpiresAt: DateTimeOffset.UtcNow.AddHours(1))),
            new(EntryKey.FromText("c", "empty"), new PutRequest(default)),
        ];
        var written = await client.PutManyAsync(puts);
        var read = await client.GetManyAsync([.. puts.Select(put => put.Key)]);

        Sibling[] siblings = [.. read.Select(result => result.Value.Siblings.Single())];
        siblings.Select(sibling => sibling.Tag).ShouldBe(written.Select(result => result.Value.Tag));
        siblings.Select(sibling => sibling.Value.Length).ShouldBe(puts.Select(put => put.Put.Value.Length));
        siblings[0].ContentType.ShouldBe("image/x-test");
        siblings[2].ExpiresAt.ShouldNotBeNull();
        (await client.AllKeysAsync(new KeyQuery("c")).ToListAsync()).ShouldBe(puts.Select(put => put.Key), ignoreOrder: true);
    }

    private static async Task PutAsync(AkkaKvClient client, EntryKey[] keys)
    {
        foreach (BatchPut[] puts in keys.Select(key => new BatchPut(key, new PutRequest(key.Name))).Chunk(Batch.KeysMax))
            (await client.PutManyAsync(puts)).Select(result => result.Error).ShouldAllBe(error => error == null);
    }

    private static async Task<string> RunAsync(NodeProcess node, string arguments, int expected = 0)
    {
        (int code, string text) = await ChildProcess.RunAsync(
            [Programs.Dotnet, "exec", Programs.CommandLineTool, .. arguments.Split(' '), "--endpoint", node.Url.ToString()], Path.GetTempPath());
        code.ShouldBe(expected, text);
        return text;
    }
}
