using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>One Redis client for each node moves money between shared accounts by MULTI, and reads their total, which is zero.</summary>
/// <remarks>Each payment also counts itself, which shows one that is lost or repeated as a whole.</remarks>
internal sealed class UpgradePayments : IAsyncDisposable
{
    private static readonly string[] Accounts = [.. Enumerable.Range(0, 7).Select(number => $"account-{number}")];

    private readonly CancellationTokenSource _end = new();
    private readonly ProcessCluster _cluster;
    private readonly Task<Counts[]> _clients;

    public UpgradePayments(ProcessCluster cluster)
    {
        _cluster = cluster;
        _clients = Task.WhenAll(cluster.Nodes.Select(node =>
            Task.Factory.StartNew(() => Pay(node), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));
    }

    public async Task<string> EndAndCheckAsync()
    {
        await _end.CancelAsync();
        Counts[] clients = await _clients;
        foreach ((NodeProcess node, Counts own) in _cluster.Nodes.Zip(clients))
        {
            using RawClient redis = _cluster.ConnectRedis(node);
            TotalOf(redis).ShouldBe(0);
            int.Parse(redis.Ask($"GET payments-{own.Port}")[1..]).ShouldBeInRange(own.Acknowledged, own.Acknowledged + own.Unknown);
            own.Acknowledged.ShouldBeGreaterThan(Accounts.Length + (4 * (own.Unknown + own.Refused)), $"{own}");
        }

        return string.Join<Counts>(", ", clients);
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await ((Task)_clients).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    /// <returns>Null after a refusal.</returns>
    private static int? TotalOf(RawClient redis) =>
        redis.Pipeline(["MULTI", .. Accounts.Select(account => $"INCRBY {account} 0"), "EXEC"])[^1] is ['*', ..] balances
            ? balances.Split(" :").Skip(1).Sum(int.Parse)
            : null;

    private Counts Pay(NodeProcess node)
    {
        int port = node.ClientPort();
        var counts = new Counts(port);
        for (int turn = port; !_end.Token.WaitHandle.WaitOne(TimeSpan.FromMilliseconds(150)); turn++)
        {
            (string from, string to) = (Accounts[turn % Accounts.Length], Accounts[(turn + 1 + (turn % 5)) % Accounts.Length]);
            try
            {
                using RawClient redis = _cluster.ConnectRedis(node);
                if (redis.Ask("MULTI") != "+OK")
                    continue;
                counts.Unknown++;
                counts.Record(redis.Pipeline($"DECRBY {from} {turn}", $"INCRBY {to} {turn}", $"INCR payments-{port}", "EXEC")[^1]);
                if (turn % 4 == 0)
                    (TotalOf(redis) ?? 0).ShouldBe(0, $"the total at {DateTimeOffset.UtcNow:T}");
            }
            catch (Exception closed) when (closed is IOException or SocketException)
            {
                // The client's own node starts or stops. A payment without a reply stays unknown.
            }
        }

        return counts;
    }

    private sealed record Counts(int Port)
    {
        public int Acknowledged { get; private set; }

        public int Refused { get; private set; }

        public int Unknown { get; set; }

        public void Record(string reply)
        {
            if (reply.StartsWith("-INDETERMINATE", StringComparison.Ordinal))
                return;
            reply.ShouldMatch(@"^(\*3( :-?\d+){3}$|-(TRYAGAIN|BUSY|LOADING|EXECABORT) )");
            Unknown--;
            if (reply[0] == '*')
                Acknowledged++;
            else
                Refused++;
        }
    }
}
