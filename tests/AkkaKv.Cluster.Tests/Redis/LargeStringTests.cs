using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

[Trait(Tier.Name, Tier.Full)]
public sealed class LargeStringTests(ITestOutputHelper output)
{
    private const string Patient = "--Limits:RequestTimeoutMillis=30000";

    [Fact]
    public Task A_SETBIT_writes_at_most_64_KiB_to_each_log_and_survives_a_kill() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape with { Settings = [Patient, "--Store:SegmentBytes=134217728"] }, async cluster =>
        {
            (int Database, int Bytes, int Edits)[] bitmaps = [(0, 1_000_000, 100), (0, 12_000_000, 20), (16, 12_000_000, 20)];
            foreach ((int database, int bytes, int edits) in bitmaps)
            {
                using var client = new RawClient(cluster.Nodes[0].ClientPort());
                client.Pipeline($"select {database}", $"setbit b{bytes} {8 * bytes} 1", $"setbit b{bytes} 0 1").ShouldBe(["+OK", ":0", ":0"]);
                long[] before = await SettledLogBytesAsync(cluster);
                for (int edit = 1; edit <= edits; edit++)
                    client.Ask($"setbit b{bytes} {edit * (7 * bytes / edits)} 1").ShouldBe(":0");
                client.Pipeline("multi", $"append b{bytes} @", $"setrange b{bytes} 9 @", "incr other", "exec")[^1].ShouldStartWith("*3 :");
                long each = (await SettledLogBytesAsync(cluster)).Zip(before, (after, start) => after - start).Max() / edits;
                output.WriteLine($"{each} B for each edit of {bytes} B in database {database}");
                each.ShouldBeInRange(1, 64 << 10);
            }

            await KillAndRestartAsync(cluster);
            using var reader = new RawClient(cluster.Nodes[1].ClientPort());
            foreach ((int database, int bytes, int edits) in bitmaps)
                reader.Pipeline($"select {database}", $"bitcount b{bytes}")[1].ShouldBe($":{edits + 4}");
        });

    // The value is written whole after about 3,100 edits. One segment holds all records, so no compaction hides any.
    [Fact]
    public Task A_SETBIT_in_12_MB_costs_at_most_64_KiB_of_each_log_with_the_rewrites_and_copies_no_string() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape with { Settings = [Patient, "--Store:SegmentBytes=536870912"] }, async cluster =>
        {
            const int Bytes = 12_000_000, Edits = 6400;
            (var model, var random) = (new byte[Bytes], new Random(1));
            random.NextBytes(model);
            using var client = new RawClient(cluster.Nodes[0].ClientPort());
            client.Ask(RawClient.Resp("set", "b", Encoding.Latin1.GetString(model))).ShouldBe("+OK");
            (long[] start, long allocated) = (await SettledLogBytesAsync(cluster), cluster.Nodes.Sum(node => AllocatedBytesOf(node.ClientPort())));
            (long[] logged, int[] rewrites) = (start, new int[start.Length]);

            for (int edit = 1; edit <= Edits; edit++)
            {
                int at = random.Next(Bytes), bit = (model[at] ^= 1) & 1;
                client.Ask($"setbit b {(8 * at) + 7} {bit}").ShouldBe($":{1 - bit}");
                if (edit % 100 != 0)
                    continue;
                (long[] before, logged) = (logged, edit < Edits ? await LogBytesAsync(cluster) : await SettledLogBytesAsync(cluster));
                rewrites = [.. rewrites.Select((count, node) => count + (int)((logged[node] - before[node]) / Bytes))];
            }

            long[] each = [.. logged.Zip(start, (after, before) => (after - before) / Edits)];
            allocated = (cluster.Nodes.Sum(node => AllocatedBytesOf(node.ClientPort())) - allocated) / Edits;
            output.WriteLine($"An edit logs {string.Join(", ", each)} B, and allocates {allocated} B. Rewrites: {string.Join(", ", rewrites)}");
            rewrites.ShouldAllBe(count => count >= 2);
            each.ShouldAllBe(bytes => bytes > 0 && bytes <= 64 << 10);
            allocated.ShouldBeLessThan(Bytes / 10);
            await KillAndRestartAsync(cluster);
            using var reader = new RawClient(cluster.Nodes[1].ClientPort());
            Encoding.Latin1.GetBytes(reader.Ask("get b")[1..]).SequenceEqual(model).ShouldBeTrue();
        });

    [Fact]
    public Task A_value_of_128_MiB_is_stored_where_the_settings_allow_it() => ProcessCluster.RunAsync(
        output, RedisCluster.Shape with { Settings = ["--Limits:ValueBytesMax=134217728", "--Store:SegmentBytes=268435456", Patient] }, async cluster =>
        {
            var value = new byte[128 << 20];
            new Random(1).NextBytes(value);
            using var http = new HttpClient();
            using var client = new RawClient(cluster.Nodes[1].ClientPort());
            using var body = new ByteArrayContent(value);
            (await http.PutAsync(new Uri(cluster.Nodes[0].Url, "/kv/db0/k"), body)).EnsureSuccessStatusCode();

            string read = client.Ask("get k");
            read.Length.ShouldBe(value.Length + 1, read[..Math.Min(200, read.Length)]);
            client.Ask(RawClient.Resp("set", "copy", read[1..])).ShouldBe("+OK");

            (await http.GetByteArrayAsync(new Uri(cluster.Nodes[2].Url, "/kv/db0/copy"))).SequenceEqual(value).ShouldBeTrue();
        });

    [Fact]
    public Task A_hundred_clients_with_16_MiB_get_successes_and_refusals_from_small_nodes() => ProcessCluster.RunAsync(
        output, SmallHeapCluster.Shape with { Settings = ["--Limits:ValueBytesMax=16777216"] }, async cluster =>
        {
            var value = new byte[16 << 20];
            using var http = new HttpClient { DefaultRequestHeaders = { ExpectContinue = true } };
            var outcomes = new List<string>();
            for (int round = 0; round < 3; round++)
            {
                outcomes.AddRange(await Task.WhenAll(Enumerable.Range(100 * round, 100).Select(number => number % 2 == 0
                    ? PutAsync(http, new Uri(cluster.Nodes[number % 3].Url, $"/kv/db0/k{number}"), value)
                    : SetAsync(cluster.Nodes[number % 3].ClientPort(), $"k{number:D3}", value))));
            }

            output.WriteLine(string.Join(", ", outcomes.CountBy(outcome => outcome)));
            cluster.Nodes.ShouldAllBe(node => !node.Life.HasExited);
            outcomes.ShouldContain(outcome => outcome == "+OK" || outcome == "204");
            outcomes.ShouldContain(outcome => outcome == "-BUSY" || outcome == "429");
            outcomes.ShouldBeSubsetOf(["+OK", "-BUSY", "-TRYAGAIN", "-INDETERMINATE", "204", "429", "503", "504"]);
            await cluster.WaitWholeAsync();
        });

    private static async Task KillAndRestartAsync(ProcessCluster cluster)
    {
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        await Task.WhenAll(cluster.Nodes.Select(node => node.RestartAsync()));
        await cluster.WaitWholeAsync();
    }

    internal static long AllocatedBytesOf(int port)
    {
        using var client = new RawClient(port);
        return long.Parse(client.Ask("info memory").Split("akkakv_allocated_bytes:")[1].Split('\r')[0], CultureInfo.InvariantCulture);
    }

    private static Task<long[]> LogBytesAsync(ProcessCluster cluster) =>
        Task.WhenAll(cluster.Nodes.Select(async node => (await node.MetricAsync("akkakv_store_log_bytes")).Single()));

    // The slowest owner, and the saving of pages, may still be writing.
    private static async Task<long[]> SettledLogBytesAsync(ProcessCluster cluster)
    {
        (long[] bytes, long changedAt) = ([], 0);
        await Wait.UntilAsync("the logs rest", async () =>
        {
            long[] now = await LogBytesAsync(cluster);
            (changedAt, bytes) = (now.SequenceEqual(bytes) ? changedAt : TimeProvider.System.GetTimestamp(), now);
            return TimeProvider.System.GetElapsedTime(changedAt) > TimeSpan.FromSeconds(1.2);
        });
        return bytes;
    }

    private static async Task<string> PutAsync(HttpClient http, Uri key, byte[] value)
    {
        using var body = new ByteArrayContent(value);
        try
        {
            using HttpResponseMessage response = await http.PutAsync(key, body);
            return $"{(int)response.StatusCode}";
        }
        catch (HttpRequestException)
        {
            return "closed by HTTP";
        }
    }

    private static async Task<string> SetAsync(int port, string key, byte[] value)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, port);
        using var replies = new StreamReader(socket.GetStream());
        byte[] start = Encoding.ASCII.GetBytes($"*3\r\n$3\r\nset\r\n${key.Length}\r\n{key}\r\n${value.Length}\r\n");
        try
        {
            foreach (byte[] part in new[] { start, value, "\r\n"u8.ToArray() })
                await socket.GetStream().WriteAsync(part);
            return (await replies.ReadLineAsync())?.Split(' ')[0] ?? "closed by Redis";
        }
        catch (IOException)
        {
            return "closed by Redis";
        }
    }
}
