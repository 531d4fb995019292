using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Listings and large reads wait for their turn, and other clients get no errors meanwhile.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class GentleLoadTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    private readonly ConcurrentQueue<string> _errors = new();

    private static ClusterShape Shape => RedisCluster.Listening(RedisCluster.MemcachedListen, RedisCluster.RedisListen) with { Settings = [] };

    [Fact]
    public Task Many_listings_are_all_served() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        NodeProcess node = cluster.Nodes[0];
        using var writer = new RawClient(node.ClientPort());
        writer.Pipeline([.. Enumerable.Range(0, 5000).Select(key => $"set k{key} v")]).ShouldAllBe(reply => reply == "+OK");
        using HttpClient http = KvHttp.NewClient();

        foreach (int clients in new[] { 4, 13, 100 })
        {
            double rate = await RateAsync(node, clients, (number, mayContinue) =>
            {
                using var scanner = new RawClient(node.ClientPort());
                for (string cursor = "0"; mayContinue(); cursor = cursor.TrimStart('$'))
                {
                    if (number % 2 == 0)
                        cursor = Checked(scanner.Ask($"scan {cursor}")).Split(' ', 3)[1];
                    else
                        http.Send(new(HttpMethod.Get, new Uri(node.Url, "/keys/db0?limit=250"))).StatusCode.ShouldBe(HttpStatusCode.OK);
                }

                return Task.CompletedTask;
            });
            output.WriteLine($"{clients} clients: {rate:F0} pages a second");
        }

        _errors.ShouldBeEmpty();
    });

    [Fact]
    public Task A_hundred_Redis_readers_of_a_large_value_get_about_the_rate_of_four() => CompareRatesAsync("redis");

    [Fact]
    public Task A_hundred_memcached_readers_of_a_large_value_get_about_the_rate_of_four() => CompareRatesAsync("memcached");

    [Fact]
    public Task A_hundred_HTTP_readers_of_a_large_value_get_about_the_rate_of_four() => CompareRatesAsync("http");

    private Task CompareRatesAsync(string protocol) => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        Store(cluster.Nodes[0], keys: 1, bytes: 10_000_000);

        // The first round compiles the code.
        var rates = new List<double>();
        foreach (int readers in new[] { 4, 4, 100, 100, 4 })
            rates.Add(await ReadAsync(cluster.Nodes[0], protocol, readers, keys: 1, bytes: 10_000_000));

        _errors.ShouldBeEmpty();
        (rates[2] + rates[3]).ShouldBeGreaterThan(0.8 * (rates[1] + rates[4]));
    });

    [Fact]
    public Task Readers_of_more_large_values_than_the_heap_holds_wait_for_their_turn() => ProcessCluster.RunAsync(
        output, Shape with { Wrapper = static (_, _) => ["env", "DOTNET_GCHeapHardLimit=0x20000000"] }, async cluster =>
        {
            Store(cluster.Nodes[0], keys: 100, bytes: 6_000_000);

            double few = await ReadAsync(cluster.Nodes[0], "redis", readers: 4, keys: 100, bytes: 6_000_000);
            double many = await ReadAsync(cluster.Nodes[0], "redis", readers: 100, keys: 100, bytes: 6_000_000);

            _errors.ShouldBeEmpty();
            many.ShouldBeGreaterThan(0.8 * few);
        });

    [Fact]
    public Task A_cached_value_is_sent_without_a_copy() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        const int bytes = 16 << 20;
        NodeProcess node = cluster.Nodes[0];
        Store(node, keys: 1, bytes);
        using var redis = new RawClient(node.ClientPort());
        foreach (string protocol in new[] { "redis", "memcached", "http" })
        {
            await ReadAsync(node, protocol, readers: 1, keys: 1, bytes);
            using Socket socket = await ConnectAsync(node, protocol);
            (byte[] buffer, List<long> allocated) = (new byte[256 << 10], []);
            for (int read = 0; read < 21; read++)
            {
                // The difference of two readings includes one INFO.
                (long first, long before) = (AllocatedBytes(), AllocatedBytes());
                (await TryReadAsync(socket, protocol, key: 0, bytes, buffer)).ShouldBeTrue();
                allocated.Add(AllocatedBytes() - before - (before - first));
            }

            output.WriteLine($"a read by {protocol} allocates {string.Join(", ", allocated.Order())} bytes");
            allocated.Order().ElementAt(10).ShouldBeLessThan(64 << 10, protocol);
        }

        long AllocatedBytes() => long.Parse(Regex.Match(redis.Ask("info memory"), @"(?<=akkakv_allocated_bytes:)\d+").Value, provider: null);
    });

    [Fact]
    public Task A_cached_value_is_never_outdated_and_its_parts_cost_what_they_return() => ProcessCluster.RunAsync(output, Shape, async cluster =>
    {
        const int bytes = 16 << 20;
        NodeProcess node = cluster.Nodes[0];
        Store(node, keys: 1, bytes);
        await ReadAsync(node, "redis", readers: 1, keys: 1, bytes);
        using var redis = new RawClient(node.ClientPort());
        redis.Ask(RawClient.Resp("set", "short", new string('v', 16 << 10))).ShouldBe("+OK");
        foreach (string command in new[] { "strlen KEY", "getrange KEY 100 200" })
        {
            (TimeSpan Long, TimeSpan Short)[] times = [.. Enumerable.Range(0, 501).Select(_ => (TimeOf(command, "large0"), TimeOf(command, "short")))];
            (TimeSpan ofLong, TimeSpan ofShort) = (times.Select(one => one.Long).Order().ElementAt(250), times.Select(one => one.Short).Order().ElementAt(250));
            output.WriteLine($"{command} takes {ofLong.TotalMicroseconds:F0} us on 16 MiB, and {ofShort.TotalMicroseconds:F0} us on 16 KiB");
            ofLong.ShouldBeLessThan(2 * ofShort);
        }

        // Each kind of change, through another node.
        using var writer = new RawClient(cluster.Nodes[1].ClientPort());
        foreach ((string change, string start) in new[] { ("setrange large0 0 a", "$av"), ("setrange large0 1 b", "$ab"), ("set large0 c", "$c"), ("del large0", "$-1") })
        {
            writer.Ask(change).ShouldNotStartWith("-");
            redis.Pipeline("get large0", "get large0", "get large0").ShouldAllBe(reply => reply.StartsWith(start, StringComparison.Ordinal));
        }

        TimeSpan TimeOf(string command, string key)
        {
            long began = Stopwatch.GetTimestamp();
            Checked(redis.Ask(command.Replace("KEY", key, StringComparison.Ordinal)));
            return Stopwatch.GetElapsedTime(began);
        }
    });

    // Database 0 for Redis and HTTP; only the first key for memcached.
    private static void Store(NodeProcess node, int keys, int bytes)
    {
        using RawClient redis = new(node.ClientPort()), memcached = new(node.ClientPort(RedisCluster.MemcachedListen));
        string value = new('v', bytes);
        for (int key = 0; key < keys; key++)
            redis.Ask(RawClient.Resp("set", $"large{key}", value)).ShouldBe("+OK");
        memcached.Send($"set large0 0 0 {bytes}", value);
        memcached.ReadLine().ShouldBe("STORED");
    }

    private static async Task<Socket> ConnectAsync(NodeProcess node, string protocol)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(
            IPAddress.Loopback, protocol == "http" ? node.HttpPort : node.ClientPort(protocol == "redis" ? "" : RedisCluster.MemcachedListen));
        return socket;
    }

    /// <returns>False when the node was busy.</returns>
    private static async Task<bool> TryReadAsync(Socket socket, string protocol, int key, int bytes, byte[] buffer)
    {
        (string request, string success, string headEnd, int endBytes) = protocol switch
        {
            "redis" => ($"get large{key}\r\n", "$", "\r\n", 2),
            "memcached" => ($"get large{key}\r\n", "VALUE", "\r\n", 7),
            _ => ($"GET /kv/db0/large{key} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", "HTTP/1.1 200", "\r\n\r\n", 0),
        };
        await socket.SendAsync(Encoding.ASCII.GetBytes(request));
        int count = await socket.ReceiveAsync(buffer);
        string start = Encoding.Latin1.GetString(buffer, 0, Math.Min(count, 1000));
        if (!start.StartsWith(success, StringComparison.Ordinal))
        {
            start.ShouldMatch("^(-BUSY|SERVER_ERROR BUSY|HTTP/1.1 429) ");

            // The body of an HTTP error may follow in pieces.
            while (protocol == "http" && !buffer.AsSpan(0, count).TrimEnd("0\r\n"u8).EndsWith("}"u8))
                (count = await socket.ReceiveAsync(buffer)).ShouldBePositive();
            return false;
        }

        for (long left = start.IndexOf(headEnd, StringComparison.Ordinal) + headEnd.Length + bytes + endBytes - count; left > 0; left -= count)
            (count = await socket.ReceiveAsync(buffer)).ShouldBePositive();
        return true;
    }

    private async Task<double> ReadAsync(NodeProcess node, string protocol, int readers, int keys, int bytes)
    {
        int refused = 0;
        double rate = await RateAsync(node, readers, async (number, mayContinue) =>
        {
            byte[] buffer = new byte[256 << 10];
            using Socket socket = await ConnectAsync(node, protocol);
            while (mayContinue())
            {
                while (!await TryReadAsync(socket, protocol, number % keys, bytes, buffer))
                    Interlocked.Increment(ref refused);
            }
        });
        output.WriteLine($"{readers} readers by {protocol}: {rate:F1} values a second; {refused} were busy");
        return rate;
    }

    /// <summary>Runs clients for a while, beside one that makes small requests.</summary>
    /// <param name="client">Gets its number, and a function to call before each request, which counts the one before.</param>
    private async Task<double> RateAsync(NodeProcess node, int clients, Func<int, Func<bool>, Task> client)
    {
        (var time, int calls) = (Stopwatch.StartNew(), 0);
        Task all = Task.WhenAll(Enumerable.Range(0, clients).Select(number => Task.Factory.StartNew(
            () => client(number, MayContinue), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap()));
        using var small = new RawClient(node.ClientPort());
        using HttpClient http = KvHttp.NewClient();
        var batch = Enumerable.Range(0, 128).Select(key => new { bucket = "small", key = $"{key}" }).ToArray();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!all.IsCompleted && await pace.WaitForNextTickAsync())
        {
            Array.ForEach(small.Pipeline("select 1", "incr n", "get n"), reply => Checked(reply));
            using HttpResponseMessage response = await http.PostAsJsonAsync(new Uri(node.Url, "/batch/get"), batch);
            Checked(response.IsSuccessStatusCode ? "+OK" : $"-{await response.Content.ReadAsStringAsync()}");
        }

        await all;
        return (calls - clients) / time.Elapsed.TotalSeconds;

        bool MayContinue() => Interlocked.Increment(ref calls) > 0 && time.Elapsed < Period;
    }

    private string Checked(string reply)
    {
        if (reply[0] == '-')
            _errors.Enqueue(reply);
        return reply;
    }
}
