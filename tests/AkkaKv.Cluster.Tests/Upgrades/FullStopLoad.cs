using System.Net.Sockets;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>Clients that pay by transactions and take a lock without a pause, until their node dies.</summary>
/// <remarks>Each pair of accounts has one client, so at most one of its payments has no reply.</remarks>
internal sealed class FullStopLoad
{
    // The pairs from this one on are strong keys.
    private const int FirstStrongPair = 8;
    private const int Pairs = 12;

    private readonly int[] _acknowledged = new int[Pairs];
    private readonly Task _clients;
    private long _token;
    private long _version;

    public FullStopLoad(NodeProcess node)
    {
        _clients = Task.WhenAll(Enumerable.Range(0, Pairs).Select(pair => Task.Factory.StartNew(
            () => Pay(node, pair), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)).Append(LockAsync(node)));
    }

    /// <summary>Waits until each client has had further replies.</summary>
    public Task WaitForProgressAsync()
    {
        (int[] before, long token) = ([.. _acknowledged], Volatile.Read(ref _token));
        return Wait.UntilAsync("each client continues", () => _clients.IsFaulted
            || (Volatile.Read(ref _token) > token && _acknowledged.Zip(before).All(static pair => pair.First > pair.Second + 5)));
    }

    public Task WaitForEndAsync() => _clients.WaitAsync(Wait.Long);

    /// <summary>Each payment is whole, and none that was acknowledged is lost.</summary>
    /// <returns>The number of payments of each pair.</returns>
    public int[] CheckPayments(NodeProcess node)
    {
        using var redis = new RawClient(node.ClientPort());
        return [.. Enumerable.Range(0, Pairs).Select(pair =>
        {
            string[] replies = redis.Pipeline(Select(pair), $"GET from-{pair}", $"GET to-{pair}", $"LLEN paid-{pair}");
            int paid = int.Parse(replies[2][1..]);
            replies.ShouldBe(["+OK", $"${-paid}", $"${paid}", $":{paid}"], $"pair {pair}");
            paid.ShouldBeInRange(_acknowledged[pair], _acknowledged[pair] + 1, $"pair {pair}");
            return paid;
        })];
    }

    /// <summary>Makes one more payment of each pair, and takes the lock again.</summary>
    public async Task ContinueAsync(NodeProcess node)
    {
        using var redis = new RawClient(node.ClientPort());
        foreach ((int pair, int paid) in CheckPayments(node).Index())
        {
            PayOnce(redis, pair).ShouldBe(ReplyTo(paid + 1));
            _acknowledged[pair] = paid + 1;
        }

        using var client = AkkaKvClient.Connect(node.Url);
        (long token, long version) = (_token, _version);
        (await TryLockAndWriteAsync(client)).ShouldBeNull();
        _token.ShouldBeGreaterThan(token);
        _version.ShouldBeGreaterThan(version);
    }

    private static string Select(int pair) => pair < FirstStrongPair ? "SELECT 0" : "SELECT 16";

    private static string ReplyTo(int payment) => $"*3 :{-payment} :{payment} :{payment}";

    private static string PayOnce(RawClient redis, int pair) =>
        redis.Pipeline(Select(pair), "MULTI", $"DECR from-{pair}", $"INCR to-{pair}", $"RPUSH paid-{pair} x", "EXEC")[^1];

    private void Pay(NodeProcess node, int pair)
    {
        try
        {
            using var redis = new RawClient(node.ClientPort());
            while (true)
            {
                // A payment without an outcome shows in the reply to the next one.
                if (PayOnce(redis, pair) is ['*', '3', ..] reply)
                    Volatile.Write(ref _acknowledged[pair], int.Parse(reply[(reply.LastIndexOf(':') + 1)..]));
            }
        }
        catch (Exception closed) when (closed is IOException or SocketException)
        {
            // The node has died.
        }
    }

    private async Task LockAsync(NodeProcess node)
    {
        using var client = new AkkaKvClient(new() { Endpoints = [node.Url], Deadline = TimeSpan.FromSeconds(3) }, TimeProvider.System, new Random(1));
        while (!node.Life.HasExited)
            await TryLockAndWriteAsync(client);
    }

    // The release comes first, so that the lock gets a new token, and is mostly held when the node dies.
    private async Task<KvError?> TryLockAndWriteAsync(AkkaKvClient client)
    {
        IStrongBucket locks = client.StrongBucket(StrongBuckets.Locks);
        var step = new StrongStep(StepKind.Release, "job"u8.ToArray()) { Owner = "worker" };
        if ((await locks.ExecuteAsync([step])).Error is { } notReleased)
            return notReleased;
        if (!(await locks.ExecuteAsync([step with { Kind = StepKind.Acquire, Lease = StrongStep.LeaseMax }])).TryGetValue(out var taken, out var error))
            return error;
        Volatile.Write(ref _token, taken.Steps[0].Version);
        var put = new StrongStep(StepKind.Put, "result"u8.ToArray()) { Value = "done"u8.ToArray(), FencingToken = _token };
        if (!(await locks.ExecuteAsync([put])).TryGetValue(out var written, out error))
            return error;
        written.Succeeded.ShouldBeTrue("the newest token passes the fence");
        _version = written.Steps[0].Version;
        return null;
    }
}
