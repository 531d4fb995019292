using System.Globalization;
using System.Text.RegularExpressions;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Server.Tests.Backups;

/// <summary>Restores to random times of a cluster under transfers between accounts, in which a follower restarts and a node dies.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class RestoreToTimeTests(ITestOutputHelper output) : IDisposable
{
    private const int Accounts = 100;
    private const int Balance = 1000;
    private const int Clients = 4;
    private const int TransfersAtOnce = 10;

    private static readonly string[] Names = [.. Enumerable.Range(0, Accounts).Select(account => $"account{account}")];

    private readonly ScratchDirectory _files = new();

    // For each client: when it sent transfers, when it had their replies, and the highest number that these had.
    private readonly List<(DateTimeOffset Sent, DateTimeOffset Answered, int Acknowledged)>[] _rounds = [.. Enumerable.Range(0, Clients).Select(_ => new List<(DateTimeOffset, DateTimeOffset, int)>())];
    private volatile bool _isStopping;

    public void Dispose() => _files.Dispose();

    [Fact]
    public Task Twenty_restores_have_the_right_total_the_earlier_transfers_and_no_later_one() =>
        RestoreAsync("10s", waits: 2, lagSeconds: 15);

    [Fact]
    public Task The_same_holds_for_a_follower_with_a_short_interval() => RestoreAsync("500ms", waits: 8, lagSeconds: 5);

    /// <param name="lagSeconds">A restore outside a gap has every write that was acknowledged this long before its time.</param>
    private async Task RestoreAsync(string interval, int waits, int lagSeconds)
    {
        (int seed, string backups) = (Random.Shared.Next(), _files.File("backups"));
        output.WriteLine($"seed {seed}");
        await RunSourceAsync(backups, interval, waits, seed);
        (DateTimeOffset From, DateTimeOffset To)[] periods = await RunningFollower.PeriodsAsync(backups);
        (var random, DateTimeOffset first, DateTimeOffset last) = (new Random(seed), periods[0].From, periods[^1].To);
        await using LocalCluster target = await LocalCluster.StartAsync();
        output.WriteLine(await target.RunAsync("backup", "verify", backups));

        int outsideGaps = 0;
        for (int restore = 0; restore < 20; restore++)
        {
            DateTimeOffset time = first + ((last - first) * 1.05 * random.NextDouble());
            CliRun run = await target.TryAsync("restore", backups, "--delete-others", "--at", time.ToString("O"));
            bool isInGap = run.Error.Contains("no instant covers", StringComparison.Ordinal);
            run.Code.ShouldBe(isInGap ? 2 : 0, run.Error);
            string said = isInGap
                ? await target.RunAsync("restore", backups, "--delete-others", "--at", Regex.Match(run.Error, @"(?<=--at )\S+").Value)
                : run.Error;
            outsideGaps += isInGap ? 0 : 1;
            var instant = DateTimeOffset.Parse(Regex.Match(said, @"(?<=restoring the instant )\S+").Value, CultureInfo.InvariantCulture);
            instant.ShouldBeInRange(isInGap ? first : time.AddSeconds(-lagSeconds), time);
            await CheckAsync(target, instant);
        }

        output.WriteLine($"{outsideGaps} restores were outside gaps; {_rounds.Sum(rounds => rounds[^1].Acknowledged)} transfers");
        outsideGaps.ShouldBeGreaterThan(0);
    }

    private static async Task<int[]> NumbersAsync(LocalCluster cluster, IEnumerable<string> keys) =>
        [.. (await cluster.RedisAsync($"MGET {string.Join(' ', keys)}")).Split(' ').Where(part => int.TryParse(part, out _)).Select(int.Parse)];

    private async Task RunSourceAsync(string backups, string interval, int waits, int seed)
    {
        await using LocalCluster source = await LocalCluster.StartAsync(nodes: 5);
        string counts = string.Join(' ', Enumerable.Range(0, Clients).Select(client => $"transfers{client} 0"));
        (await source.RedisAsync($"MSET {counts} {string.Join(' ', Names.Select(name => $"{name} {Balance}"))}")).ShouldBe("+OK +OK ");
        Task load = Task.WhenAll(Enumerable.Range(0, Clients).Select(client => TransferAsync(source, client, new Random(seed ^ client))));
        try
        {
            await using (var follower = new RunningFollower(source, backups, interval))
                await WaitAsync(follower);
            await using var restarted = new RunningFollower(source, backups, interval);
            await WaitAsync(restarted);
            await source.StopLastAsync();
            await WaitAsync(restarted);
        }
        finally
        {
            _isStopping = true;
            await load;
        }

        async Task WaitAsync(RunningFollower follower)
        {
            int before = _rounds.Sum(rounds => rounds.Count);
            for (int wait = 0; wait < waits; wait++)
                await follower.NextInstantAsync();
            await Wait.UntilAsync("the transfers continue", () => _rounds.Sum(rounds => rounds.Count) > before + Clients);
        }
    }

    // A transfer may fail while the node dies. The count in the same transaction shows how many have taken effect.
    private async Task TransferAsync(LocalCluster cluster, int client, Random random)
    {
        for (int acknowledged = 0; !_isStopping;)
        {
            DateTimeOffset sent = DateTimeOffset.UtcNow;
            string replies = await cluster.RedisAsync([.. Enumerable.Range(0, TransfersAtOnce).SelectMany(_ => new[]
            {
                "MULTI", $"INCR transfers{client}", $"DECR {Names[random.Next(Accounts)]}", $"INCR {Names[random.Next(Accounts)]}", "EXEC",
            })]);
            acknowledged = Regex.Matches(replies, @"(?<=\*3 :)\d+").Select(count => int.Parse(count.Value, CultureInfo.InvariantCulture))
                .Append(acknowledged).Max();
            _rounds[client].Add((sent, DateTimeOffset.UtcNow, acknowledged));
        }
    }

    // The time of an instant is rounded up to milliseconds.
    private async Task CheckAsync(LocalCluster target, DateTimeOffset time)
    {
        int[] balances = await NumbersAsync(target, Names);
        (balances.Length, balances.Sum()).ShouldBe((Accounts, Accounts * Balance), $"at {time:O}");
        int[] counts = await NumbersAsync(target, Enumerable.Range(0, Clients).Select(client => $"transfers{client}"));
        foreach ((int client, var rounds) in _rounds.Index())
        {
            int least = rounds.LastOrDefault(round => round.Answered < time.AddMilliseconds(-1)).Acknowledged;
            int most = TransfersAtOnce * rounds.Count(round => round.Sent <= time);
            counts[client].ShouldBeInRange(least, most, $"client {client} at {time:O}");
        }
    }
}
