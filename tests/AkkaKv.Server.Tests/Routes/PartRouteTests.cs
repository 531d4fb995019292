using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Client;
using AkkaKv.Server.Tests.Backups;
using Grpc.Core;
using Grpc.Net.Client;
using static AkkaKv.Server.Tests.Routes.RoutesServer;
using V1 = AkkaKv.Grpc.V1;

namespace AkkaKv.Server.Tests.Routes;

/// <summary>Parts and streams of structured values, through each protocol of a real node.</summary>
[Collection(nameof(ServedNode))]
public sealed class PartRouteTests(ServedNode served)
{
    // Together they exceed every limit on one response.
    private static readonly string[] Texts = [.. Enumerable.Range(0, 1600).Select(number => $"{number:D4}".PadRight(2000, 'x'))];

    [Theory]
    [InlineData("parts")]
    [InlineData("strong:parts")]
    public async Task HTTP_gRPC_and_the_command_line_read_a_path_a_range_a_rank_and_a_size(string bucket)
    {
        await using RoutesServer server = await StartAsync(served.Facade());
        await UpdateAsync(served.Node, bucket, new Update().Set("", JsonNode.Parse("""{"a/b":[1,null,3],"z":{"$sorted":{"x":2,"y":1}}}""")));
        var described = new DescribedClient(server.Http, await server.Http.GetStringAsync("/openapi.json"));
        described.Arguments["bucket"] = bucket;

        (await server.Http.GetStringAsync($"/kv/{bucket}/k?path=/a~1b")).ShouldBe("[1,null,3]");
        (await described.SendAsync("get", "?path=/a~1b&start=-2&limit=1")).Body!["items"]!.ToJsonString()
            .ShouldBe("""[{"rank":1,"value":null}]""");
        (string Query, int Status)[] refused =
            [("path=/none", 404), ("path=a", 400), ("limit=1001", 400), ("start=x", 400), ("cursor=%21", 400), ("min=1", 409), ("snapshot=x", 412)];
        foreach ((string query, int status) in refused)
            (await described.SendAsync("get", $"?{query}")).Status.ShouldBe(status, query);
        V1.Part part = (await server.Kv.GetAsync(new() { Key = KeyOf(bucket), Part = new() { Path = "/z", MinScore = 1.5 } })).Part;
        (part.Kind, part.Count, part.Items.Single().Rank, part.Items[0].Name).ShouldBe((V1.Part.Types.Kind.SortedSet, 2, 1, "x"));
        (await RunAsync("get", "--path", "/a~1b/2")).Out.ShouldBe("3");
        (await RunAsync("items", "--count")).Out.Trim().ShouldBe("2");
        (await RunAsync("items", "--path", "/z", "--member", "x")).Out.ShouldMatch(@"RANK\s+NAME\s+SCORE\s+1\s+x\s+2");
        (await RunAsync("items", "--path", "/a~1b", "--start=-2", "--limit", "1")).Error.ShouldContain("1 of 3 items");
        (await RunAsync("items", "--member", "none")).Error.ShouldContain("has no member 'none'");

        Task<CliRun> RunAsync(params string[] words) =>
            CliRun.RunAsync([.. words, "k", "-b", bucket, "-e", server.App.Urls.Single()], time: TimeProvider.System);
    }

    [Theory]
    [InlineData("b")]
    [InlineData("strong:b")]
    public async Task Every_protocol_returns_the_whole_of_a_large_document(string bucket)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        string expected = await WriteDocumentAsync(cluster, bucket);
        using var http = new HttpClient();
        using var channel = GrpcChannel.ForAddress(cluster.Url);
        using var client = AkkaKvClient.Connect(new Uri(cluster.Url));
        var grpc = new V1.KeyValue.KeyValueClient(channel);

        Assert.Equal(expected, await http.GetStringAsync($"{cluster.Url}/kv/{bucket}/k"));
        Assert.Equal(expected, await cluster.RunAsync("get", "k", "-b", bucket));
        Assert.Equal(expected, await ReadAsync(cluster.Node, bucket));
        Assert.Equal(expected, TextOf((await client.GetManyAsync([EntryKey.FromText(bucket, "k")]))[0].Value.Siblings[0]));
        (await client.HeadAsync(EntryKey.FromText(bucket, "k"))).Value.Siblings.ShouldBe(1);
        var messages = await grpc.GetStream(new() { Key = KeyOf(bucket) }).ResponseStream.ReadAllAsync().ToListAsync();
        Assert.Equal(expected, string.Concat(messages.Select(message => message.Json.ToStringUtf8())));
        messages.Max(message => message.Json.Length).ShouldBeLessThan(2 * PartQuery.PageBytes);
        (await Should.ThrowAsync<RpcException>(grpc.GetAsync(new() { Key = KeyOf(bucket) }).ResponseAsync))
            .Trailers.GetValue("akkakv-error").ShouldBe("collection-too-large");
    }

    [Fact]
    public async Task A_plain_value_beside_a_large_one_is_returned_with_it()
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        string expected = await WriteDocumentAsync(cluster, "b");
        (await cluster.Node.PutAsync(EntryKey.FromText("b", "k"), new PutRequest("plain"u8.ToArray()))).Error.ShouldBeNull();
        using var http = new HttpClient();
        using var client = AkkaKvClient.Connect(new Uri(cluster.Url));

        Assert.Equal(["plain", expected], (await client.GetAsync(EntryKey.FromText("b", "k"))).Value.Siblings.Select(TextOf));
        Assert.Contains($"\r\n\r\n{expected}\r\n--", await BodyAsync(), StringComparison.Ordinal);
        http.DefaultRequestHeaders.Accept.ParseAdd("application/json");
        Assert.Equal(["plain", expected], JsonNode.Parse(await BodyAsync())!["siblings"]!.AsArray()
            .Select(one => Encoding.UTF8.GetString(Convert.FromBase64String((string)one!["value"]!))));

        async Task<string> BodyAsync()
        {
            using HttpResponseMessage response = await http.GetAsync($"{cluster.Url}/kv/b/k");
            response.StatusCode.ShouldBe(HttpStatusCode.MultipleChoices);
            return await response.Content.ReadAsStringAsync();
        }
    }

    [Theory]
    [InlineData("b")]
    [InlineData("strong:b")]
    [Trait(Tier.Name, Tier.Full)]
    public async Task An_export_and_a_backup_carry_a_large_document_in_pieces(string bucket)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        using var files = new ScratchDirectory();
        string expected = await WriteDocumentAsync(cluster, bucket);
        await cluster.RunAsync("export", files.File("all"));
        await cluster.RunAsync("backup", "create", "--to", files.File("backups"));
        string[] lines = await File.ReadAllLinesAsync(files.File("all"));
        await File.WriteAllLinesAsync(files.File("cut"), lines[..3]);

        lines.Max(line => line.Length).ShouldBeLessThan(2 * PartQuery.PageBytes);
        foreach ((string command, string source) in new[] { ("import", "all"), ("restore", "backups") })
        {
            (await cluster.TryAsync("import", files.File("cut"))).Error.ShouldContain("that key is incomplete");
            (await cluster.RunAsync(command, files.File(source))).ShouldContain("1 keys; 0 failed");
            Assert.Equal(expected, await ReadAsync(cluster.Node, bucket));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(16)]
    [Trait(Tier.Name, Tier.Full)]
    public async Task Redis_lists_large_collections_before_the_next_command_runs(int database)
    {
        await using LocalCluster cluster = await LocalCluster.StartAsync();
        (await cluster.RedisAsync([$"select {database}", .. Texts.Chunk(25).SelectMany(some => new[]
        {
            $"rpush l {string.Join(' ', some)}", $"sadd s {string.Join(' ', some)}",
            $"hset h {string.Join(' ', some.SelectMany(Numbered))}", $"zadd z {string.Join(' ', some.SelectMany(Numbered))}",
        })])).ShouldNotContain("-");
        (string Command, IEnumerable<string> Reply)[] reads =
        [
            ("hgetall h", Texts.SelectMany(Numbered)), ("hvals h", Texts), ("smembers s", Texts), ("lrange l 1 -3", Texts[1..^2]),
            ("zrevrange z 1 -3", Texts[2..^1].AsEnumerable().Reverse()), ($"zrangebylex z ({Texts[1]} +", Texts[2..]),
            ("zrange z (1598 2 byscore rev limit 1 -1 withscores",
                Enumerable.Range(2, 1595).Reverse().SelectMany(at => new[] { Texts[at], $"{at}" })),
        ];

        string replies = await cluster.RedisAsync([$"select {database}", .. reads.Select(read => read.Command), "del z"]);

        Assert.Equal($"+OK {string.Concat(reads.Select(read => $"*{read.Reply.Count()} {Bulks(read.Reply)}"))}:1 +OK ", replies);
        Assert.EndsWith(
            $" %1600 {Bulks(reads[0].Reply)}+OK ", await cluster.RedisAsync($"select {database}", "hello 3", "hgetall h"), StringComparison.Ordinal);

        static string[] Numbered(string text) => [text[..4], text];
        static string Bulks(IEnumerable<string> texts) => string.Concat(texts.Select(text => $"${text.Length} {text} "));
    }

    [Fact]
    public async Task A_stream_whose_page_fails_does_not_look_complete()
    {
        var first = new ValuePart(PartKind.List, 2) { Items = [new(0, null, "1"u8.ToArray())], NextCursor = "c", Snapshot = "s" };
        var entry = new EntrySnapshot([new("t", default, ContentTypes.Structured, null, null)], null, null) { Part = first };
        await using RoutesServer server = await StartAsync(new FakeAkkaKv
        {
            ReadPart = query => query.BeginsSnapshot ? entry : PartErrors.SnapshotGone(),
        });

        await Should.ThrowAsync<HttpRequestException>(server.Http.GetStringAsync("/kv/b/k?path="));
        await RefusedAsync(
            server.Kv.GetStream(new() { Key = KeyOf("b") }).ResponseStream.ReadAllAsync().CountAsync().AsTask(),
            StatusCode.FailedPrecondition,
            "precondition-failed");
        CliRun run = await CliRun.RunAsync(["get", "k", "--path", "", "-e", server.App.Urls.Single()], time: TimeProvider.System);
        (run.Code == 0, run.Out).ShouldBe((false, "[1"));
    }

    // Large collections in a map, in a list, under an expiry and in a conflict.
    private static async Task<string> WriteDocumentAsync(LocalCluster cluster, string bucket)
    {
        string[] some = Texts[..850];
        string all = string.Join(',', some.Select(text => $"\"{text}\""));
        await UpdateAsync(cluster.Node, bucket, new Update().Set("/$set", null).Set("/c", 7).Increment("/n", 3)
            .Set("/x~1y", JsonNode.Parse("""[0,{"$expires":"2120-01-01T00:00:00Z","$value":[]},{"a":null}]""")));
        foreach (string[] texts in some.Chunk(50))
        {
            await UpdateAsync(
                cluster.Node, bucket, texts.Aggregate(new Update().Include("/c", texts), (update, text) => update.Push("/x~1y/1", text)));
        }

        return $$"""
            {"$$set":null,"c":{"$conflict":[7,{"$set":[{{all}}]}]},"n":{"$counter":3},"x/y":[0,{"$expires":"2120-01-01T00:00:00Z","$value":[{{all}}]},{"a":null}]}
            """;
    }

    private static async Task UpdateAsync(IKeyValueStore store, string bucket, Update update) =>
        (await store.UpdateAsync(EntryKey.FromText(bucket, "k"), update)).Error.ShouldBeNull();

    private static async Task<string> ReadAsync(AkkaKv.Node.Runtime.KvNode store, string bucket) =>
        TextOf((await store.GetAsync(EntryKey.FromText(bucket, "k"))).Value.Siblings.ShouldHaveSingleItem());

    private static string TextOf(Sibling sibling) => Encoding.UTF8.GetString(sibling.Value.Span);
}
