using System.Collections.Concurrent;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>One Redis client for each node. Each has its own strings, and all share the counters and the hashes.</summary>
/// <remarks>A command may fail while a node stops. An acknowledged one must take effect once, and a refused one must not.</remarks>
internal sealed class UpgradeRedisLoad : IAsyncDisposable
{
    /// <summary>Enough that each node is the primary of some keys.</summary>
    private const int Keys = 8;

    private readonly CancellationTokenSource _end = new();
    private readonly ConcurrentDictionary<NodeProcess, int> _acknowledged = new();
    private readonly ProcessCluster _cluster;
    private readonly int _database;
    private readonly Task<List<Call>[]> _clients;

    public UpgradeRedisLoad(ProcessCluster cluster, int database)
    {
        (_cluster, _database) = (cluster, database);
        _clients = Task.WhenAll(cluster.Nodes.Select(node =>
            Task.Factory.StartNew(() => Write(node), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
    }

    private enum Outcome
    {
        Acknowledged,
        Refused,
        Unknown,
    }

    /// <summary>Waits until each client has had further acknowledgements for a round through all its keys.</summary>
    public Task WaitForRoundAsync()
    {
        int[] before = [.. _cluster.Nodes.Select(node => _acknowledged.GetValueOrDefault(node))];
        return Wait.UntilAsync($"each client has written database {_database}", () => _clients.IsFaulted
            || _cluster.Nodes.Zip(before).All(one => _acknowledged.GetValueOrDefault(one.First) >= one.Second + (3 * Keys)));
    }

    /// <param name="servedPercent">The least share of each client's commands that must have been acknowledged.</param>
    /// <returns>The number of commands with each outcome.</returns>
    public async Task<string> EndAndCheckAsync(int servedPercent)
    {
        await _end.CancelAsync();
        List<Call>[] clients = await _clients;
        foreach (List<Call> own in clients)
            own.Count(call => call.Outcome == Outcome.Acknowledged).ShouldBeGreaterThan(Math.Max(3 * Keys, own.Count * servedPercent / 100));
        Call[] calls = [.. clients.SelectMany(own => own)];
        foreach (NodeProcess node in _cluster.Nodes)
        {
            using RawClient redis = _cluster.ConnectRedis(node, _database);
            foreach (var ofKey in calls.Where(call => call.Outcome != Outcome.Refused).GroupBy(call => call.Command[1]))
                Check(redis, ofKey.Key, [.. ofKey]);
        }

        return string.Join(", ", calls.CountBy(call => call.Outcome));
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await ((Task)_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private static void Check(RawClient redis, string key, Call[] calls)
    {
        Call[] acknowledged = [.. calls.Where(call => call.Outcome == Outcome.Acknowledged)];
        switch (calls[0].Command[0])
        {
            case "SET":
                IEnumerable<Call> possible = calls.Except(acknowledged.SkipLast(1));
                redis.Ask($"GET {key}").ShouldBeOneOf([.. possible.Select(call => "$" + call.Command[2])], key);
                break;
            case "INCR":
                int.Parse(redis.Ask($"GET {key}")[1..]).ShouldBeInRange(acknowledged.Length, calls.Length, key);
                break;
            default:
                string[] fields = redis.Ask($"HKEYS {key}").Split(" $")[1..];
                acknowledged.Select(call => call.Command[2]).Except(fields).ShouldBeEmpty(key);
                fields.Except(calls.Select(call => call.Command[2])).ShouldBeEmpty(key);
                break;
        }
    }

    private List<Call> Write(NodeProcess node)
    {
        int port = node.ClientPort();
        var calls = new List<Call>();
        RawClient? redis = null;
        while (!_end.Token.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(80)))
        {
            (int number, int key) = (calls.Count, calls.Count / 3 % Keys);
            string command = (number % 3) switch
            {
                0 => $"SET string-{port}-{key} {number}",
                1 => $"INCR counter-{key}",
                _ => $"HSET hash-{key} {port}-{number} 1",
            };
            try
            {
                redis ??= _cluster.ConnectRedis(node, _database);
                string reply = redis.Ask(command);

                // The client's own node starts or stops.
                if (reply.StartsWith("-LOADING", StringComparison.Ordinal))
                    continue;
                calls.Add(new(command.Split(' '), OutcomeOf(reply)));
                if (calls[^1].Outcome == Outcome.Acknowledged)
                    _acknowledged.AddOrUpdate(node, 1, static (_, count) => count + 1);
            }
            catch (Exception closed) when (closed is IOException or SocketException)
            {
                if (redis is not null)
                    calls.Add(new(command.Split(' '), Outcome.Unknown));
                redis?.Dispose();
                redis = null;
            }
        }

        redis?.Dispose();
        return calls;
    }

    private static Outcome OutcomeOf(string reply) => reply.Split(' ')[0] switch
    {
        "+OK" or [':', ..] => Outcome.Acknowledged,
        "-TRYAGAIN" or "-BUSY" => Outcome.Refused,
        "-INDETERMINATE" => Outcome.Unknown,
        _ => throw new InvalidOperationException($"A write during the upgrade got the reply {reply}"),
    };

    private sealed record Call(string[] Command, Outcome Outcome);
}
