using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Moving;

/// <summary>A Redis or a Valkey on a free port, with its files in a directory of its own.</summary>
internal sealed class RealRedis : IAsyncDisposable
{
    public const string IsInstalled = "command -v redis-server";

    // Small and large values, so that each type has all its encodings. The calls with pcall need a newer server.
    private const string AllTypes = """
        local c, far, size = redis.call, 4100000000700, tonumber(ARGV[1])
        local odd = {'', '$set', 'a/b~', 'base64:/w==', string.char(255, 0, 13, 10), '007', 0, 12, 13, -1, 200, -5000, 70000, -9000000,
          '9223372036854775807', '-9223372036854775808'}
        for at, v in ipairs(odd) do
          c('set', 'text' .. v, v) c('rpush', 'list', v) c('sadd', 'set', v) c('hset', 'hash', v, v) c('zadd', 'zset', at / 4 - 2, v)
          c('xadd', 'stream', at .. '-' .. 20 - at, at % 3 == 0 and v or 'f', v)
        end
        c('zadd', 'zset', 'inf', 'top', '-inf', 'bottom') c('sadd', 'int16', 1, -2) c('sadd', 'int64', 1, odd[15]) c('pfadd', 'sketch', 1, 2)
        c('geoadd', 'places', 13.4, 38.1, 'a') c('xgroup', 'create', 'empty', 'g', '$', 'mkstream') c('hset', 'fields', 'a', 1, 'b', 2)
        for _, n in ipairs{63, 64, 122, 125, 300, 4096, 16378, 70000} do
          if n <= size * 20 then local v = string.rep('ab', n):sub(1, n) c('set', n, v) c('rpush', 'long', v) c('xadd', 'longs', n, 'f', v) end
        end
        for i = 1, size do
          local v = 'member-' .. i .. string.rep('x', 60)
          c('rpush', 'biglist', v) c('sadd', 'bigset', v) c('hset', 'bighash', i, v) c('zadd', 'bigzset', i / 2, v) c('xadd', 'bigstream', i, 'f', v)
        end
        for _, key in ipairs{'text', 'hash', 'stream', 'bighash', 'biglist'} do c('pexpireat', key, far) end
        for _, key in ipairs{'stream', 'bigstream'} do c('xgroup', 'create', key, odd[5], 0) c('xgroup', 'create', key, 'g', 0) end
        redis.pcall('xadd', 'produced', 'idmp', 'p', 'i', '*', 'f', 'v')
        redis.pcall('hpexpireat', 'fields', far, 'fields', 1, 'a')
        redis.pcall('hpexpireat', 'bighash', far - 5, 'fields', 2, 1, size) redis.pcall('hpexpireat', 'bighash', far - 9, 'fields', 1, 2)
        """;

    private const string ManyKeys = """
        for i = tonumber(ARGV[1]), tonumber(ARGV[2]) do
          local key, kind = 'key:' .. i, i % 10
          if kind == 0 then redis.call('hset', key, 'name', i, 'city', 'Paris')
          elseif kind == 1 then redis.call('rpush', key, i, 'b')
          elseif kind == 2 then redis.call('sadd', key, i, 'b')
          elseif kind == 3 then redis.call('zadd', key, i, 'a', 0.5, 'b')
          elseif kind == 4 then redis.call('xadd', key, i, 'f', 'v')
          else redis.call('set', key, redis.sha1hex(i)) end
          if i % 7 == 0 then redis.call('pexpireat', key, 4100000000000 + i) end
        end
        """;

    private readonly TempDirectory _work = new();
    private ChildProcess? _process;

    /// <summary>Debian's Redis, and the programs in AKKAKV_REDIS_SERVERS, which CI takes from conda-forge.</summary>
    public static string[] Programs { get; } =
        ["redis-server", .. Environment.GetEnvironmentVariable("AKKAKV_REDIS_SERVERS")?.Split(':', StringSplitOptions.RemoveEmptyEntries) ?? []];

    public int Port { get; } = FreePorts.Take(1)[0];

    /// <summary>That of Redis, with which a Valkey is compatible.</summary>
    public int MajorVersion => int.Parse(Run("info server").Split("redis_version:")[1].Split('.')[0]);

    public string Url => $"redis://127.0.0.1:{Port}";

    /// <summary>It loads this file at its start.</summary>
    public string File => _work.Of("dump.rdb");

    public async Task StartAsync(string program = "redis-server", params string[] settings)
    {
        await (_process?.DisposeAsync() ?? default);
        _process = ChildProcess.Start(
            [program, "--bind", "127.0.0.1", "--port", $"{Port}", "--save", "", "--databases", "33", "--repl-diskless-sync-delay", "0", .. settings], _work.Path);
        await Wait.UntilAsync("Redis has started", () => _process.HasExited || _process.Text.Contains("Ready to accept", StringComparison.Ordinal));
        _process.HasExited.ShouldBeFalse(_process.Text);
    }

    /// <summary>Starts it as a Sentinel of the master "shop".</summary>
    public async Task MonitorAsync(RealRedis master, string password)
    {
        string settings = _work.Of("sentinel.conf");
        await System.IO.File.WriteAllLinesAsync(settings,
        [
            "bind 127.0.0.1", $"port {Port}", $"sentinel monitor shop 127.0.0.1 {master.Port} 2", $"sentinel auth-pass shop {password}",
            "sentinel auth-user shop mover", "sentinel down-after-milliseconds shop 1500", "sentinel failover-timeout shop 4000",
        ]);
        _process = ChildProcess.Start(["redis-server", settings, "--sentinel"], _work.Path);
        await _process.WaitForTextAsync("+monitor");
    }

    public void Signal(int signal) => _process!.Signal(signal);

    public async Task KillAsync()
    {
        await _process!.DisposeAsync();
        _process = null;
    }

    public Task WaitForAsync(string command, string text) => Wait.UntilAsync($"{command} at {Port} shows {text}", () =>
    {
        try
        {
            return Run(command).Contains(text, StringComparison.Ordinal);
        }
        catch (IOException) when (_process is { HasExited: false })
        {
            // A Sentinel closes the connections of the replica that it promotes.
            return false;
        }
    });

    public Task ReplicateAsync(RealRedis master)
    {
        Run($"replicaof 127.0.0.1 {master.Port}");
        return WaitForAsync("info replication", "master_link_status:up");
    }

    /// <summary>Waits until a migration has copied the writes so far. Only the first call for a tag costs Redis a DUMP.</summary>
    /// <remarks>A round may bring an append before the earlier writes of other keys, and so may the next. It brings only one of these.</remarks>
    public async Task WaitUntilCopiedAsync(ProcessCluster cluster, string tag = "")
    {
        using var ours = new RawClient(cluster.Nodes[0].ClientPort());
        for (int round = 0; round < 3; round++)
        {
            string length = Run($"setrange {tag}barrier 100000 x", $"append {tag}barrier x");
            await Wait.UntilAsync("the cluster has the append", () => ours.Ask($"strlen {tag}barrier") == length);
        }
    }

    /// <summary>Runs commands that must succeed, and returns the last reply.</summary>
    public string Run(params string[] commands)
    {
        using var client = new RawClient(Port);
        string[] replies = client.Pipeline(commands);
        replies.ShouldAllBe(reply => !reply.StartsWith('-'));
        return replies[^1];
    }

    /// <param name="size">That of its large collections.</param>
    public void AddAllTypes(int database, int size) => Run(
        $"select {database}",
        $"eval \"{AllTypes.ReplaceLineEndings(" ")}\" 0 {size}",
        "xreadgroup group g ann count 3 streams stream bigstream > >", // Redis 5 allows it in no script.
        """xreadgroup group g "\xff\x00\r\n" count 2 streams stream bigstream > >""",
        "xdel stream 2-18",
        "xdel bigstream 2-0");

    public void AddKeys(int count) => Run($"eval \"{ManyKeys.ReplaceLineEndings(" ")}\" 0 1 {count}");

    public async ValueTask DisposeAsync()
    {
        await (_process?.DisposeAsync() ?? default);
        _work.Dispose();
    }
}
