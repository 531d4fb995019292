using System.Net;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Client.Options;

namespace AkkaKv.Cluster.Tests.Clients;

/// <summary>
/// Hard uses of one client, for the tests and the soak. Each write has its own key, so <see cref="VerifyAsync"/> can check both promises:
/// an acknowledged write exists, and one that was not attempted does not. A call that outlives its deadline throws.
/// </summary>
internal sealed class ClientStress : IDisposable
{
    private const int WritesMax = 1 << 21;
    private const int StormCalls = 200;

    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    private readonly AkkaKvClientOptions _options;
    private readonly IReadOnlyList<Uri> _nodes;
    private readonly string _bucket;
    private readonly Outcome[] _outcomes = new Outcome[WritesMax];
    private int _writes;
    private int _shift;

    /// <summary>The client knows the nodes only by the names kv-0, kv-1 and so on.</summary>
    public ClientStress(AkkaKvClientOptions options, string bucket)
    {
        (_nodes, _bucket) = (options.Endpoints, bucket);
        _options = options with { Endpoints = [.. _nodes.Select(static (_, index) => new Uri($"http://kv-{index}"))], Resolve = Resolve };
        Client = NewClient();
    }

    private enum Outcome : byte
    {
        Unknown,
        Acknowledged,
        Refused,
    }

    public AkkaKvClient Client { get; }

    private TimeSpan HangAfter => _options.Deadline + Grace;

    public void Dispose() => Client.Dispose();

    public Task<KvError?> CallAsync(bool writes) => CallAsync(Client, writes, CancellationToken.None).WaitAsync(HangAfter);

    /// <summary>Starts all calls at once, a quarter of them writes, and returns their errors.</summary>
    public async Task<KvError[]> BurstAsync(int calls) =>
        [.. (await Task.WhenAll(Enumerable.Range(0, calls).Select(call => CallAsync(writes: call % 4 == 0)))).OfType<KvError>()];

    /// <summary>Cancels calls in all stages: the first response of each wave cancels the rest. Returns their number.</summary>
    public async Task<int> CancelAsync(int waves)
    {
        int cancelled = 0;
        for (int wave = 0; wave < waves; wave++)
        {
            using var stop = new CancellationTokenSource();
            cancelled += await StormAsync(
                Client, stop.Cancel, end => end is OperationCanceledException each && each.CancellationToken == stop.Token, stop.Token);
        }

        return cancelled;
    }

    /// <summary>Disposes other clients during their calls, on several threads. Returns the number of calls that this ended.</summary>
    public async Task<int> DisposeOthersAsync(int clients)
    {
        int ended = 0;
        for (int round = 0; round < clients; round++)
        {
            using AkkaKvClient client = NewClient();
            ended += await StormAsync(client, client.Dispose, static ending => ending is ObjectDisposedException, CancellationToken.None);
        }

        return ended;
    }

    /// <summary>Points each name at the next node, and waits until the client follows, although the old connections still work.</summary>
    public async Task MoveNamesAsync()
    {
        string expected = $"node-{(Interlocked.Increment(ref _shift) % _nodes.Count) + 1}";
        using var limit = new CancellationTokenSource(_options.ConnectionLifetime + Grace);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(25));
        while ((await Client.DiagnosticsOf(_options.Endpoints[0]).HealthAsync(limit.Token)).ValueOrDefault?.Node != expected)
            await ticks.WaitForNextTickAsync(limit.Token);
    }

    /// <summary>Reads all replicas of the writes with a known outcome, and returns their number.</summary>
    /// <exception cref="InvalidOperationException">An outcome was wrong.</exception>
    public async Task<int> VerifyAsync()
    {
        int[] known = [.. Enumerable.Range(1, _writes).Where(number => _outcomes[number] != Outcome.Unknown)];
        foreach (int[] numbers in known.Chunk(128))
        {
            var results = await Client.GetManyAsync([.. numbers.Select(KeyOf)], new RequestOptions(R: _nodes.Count));
            foreach ((int number, KvResult<EntrySnapshot> result) in numbers.Zip(results))
                Check(number, _outcomes[number], result.Value);
        }

        return known.Length;
    }

    private async Task<int> StormAsync(AkkaKvClient client, Action end, Func<Exception, bool> isExpected, CancellationToken cancellation)
    {
        int ended = 0;
        await Task.WhenAll(Enumerable.Range(0, StormCalls).Select(async call =>
        {
            try
            {
                await CallAsync(client, writes: call % 2 == 0, cancellation);
                end();
            }
            catch (Exception ending) when (isExpected(ending))
            {
                Interlocked.Increment(ref ended);
            }
        })).WaitAsync(HangAfter, CancellationToken.None);
        return ended;
    }

    private async Task<KvError?> CallAsync(AkkaKvClient client, bool writes, CancellationToken cancellation)
    {
        if (writes)
        {
            int number = Interlocked.Increment(ref _writes);
            EntryKey key = KeyOf(number);
            KvError? error = (await client.PutAsync(key, new PutRequest(key.Name), cancellationToken: cancellation)).Error;
            _outcomes[number] =
                error is null ? Outcome.Acknowledged : error.Outcome == KvOutcome.NotAttempted ? Outcome.Refused : Outcome.Unknown;
            return error;
        }

        int earlier = _writes / 2;
        Outcome outcome = _outcomes[earlier];
        KvResult<EntrySnapshot> read = await client.GetAsync(KeyOf(earlier), cancellationToken: cancellation);
        if (read.IsSuccess)
            Check(earlier, outcome, read.Value);
        return read.Error;
    }

    // A second sibling would be a write that was sent twice.
    private void Check(int number, Outcome outcome, EntrySnapshot read)
    {
        bool isRight = read.Siblings switch
        {
            [] => outcome != Outcome.Acknowledged,
            [var only] => outcome != Outcome.Refused && only.Value.Span.SequenceEqual(KeyOf(number).Name.Span),
            _ => false,
        };
        if (!isRight)
            throw new InvalidOperationException($"{KeyOf(number)} is wrong: {read.Siblings.Count} values, and its write was {outcome}.");
    }

    private IPEndPoint Resolve(DnsEndPoint name) => IPEndPoint.Parse(_nodes[(name.Host[^1] - '0' + _shift) % _nodes.Count].Authority);

    private EntryKey KeyOf(int number) => EntryKey.FromText(_bucket, $"key-{number}");

    private AkkaKvClient NewClient() => new(_options, TimeProvider.System, new Random(1));
}
