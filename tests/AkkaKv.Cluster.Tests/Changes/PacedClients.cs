using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Client.Options;

namespace AkkaKv.Cluster.Tests.Changes;

/// <summary>
/// One call with all its attempts, as its client saw it; times are relative to the start of the load.
/// </summary>
/// <param name="Error">Null when the call succeeded.</param>
internal sealed record PacedCall(bool IsWrite, string Key, TimeSpan StartedAt, TimeSpan EndedAt, KvError? Error)
{
    public TimeSpan Took => EndedAt - StartedAt;
}

/// <summary>
/// Clients that each read and write a key of their own at a fixed pace through any node: a constant load whatever the
/// speed of the cluster. The retries of the .NET client are part of a call; each attempt after the first is counted.
/// </summary>
internal sealed class PacedClients : IAsyncDisposable
{
    public const string Bucket = "paced";

    private readonly Stopwatch _watch = Stopwatch.StartNew();
    private readonly CancellationTokenSource _stop = new();
    private readonly ConcurrentQueue<PacedCall> _done = new();
    private readonly ConcurrentQueue<string> _wrong = new();
    private readonly AkkaKvClient _client;
    private readonly RequestOptions _options;
    private readonly Task[] _clients;
    private readonly Written[] _written;

    private PacedClients(IReadOnlyList<Uri> endpoints, int clients, TimeSpan pause, RequestOptions options, ClientSecurityOptions login)
    {
        var reach = new AkkaKvClientOptions { Endpoints = endpoints, ConnectionsPerEndpointMax = 256, AttemptsMax = 3 * endpoints.Count };
        _client = new AkkaKvClient(reach with { Security = login }, TimeProvider.System, new Random(1));
        _options = options;
        _written = [.. Enumerable.Range(0, clients).Select(_ => new Written())];
        _clients = [.. Enumerable.Range(0, clients).Select(number => Task.Run(() => LiveAsync(number, pause)))];
    }

    public TimeSpan Now => _watch.Elapsed;

    public IReadOnlyList<PacedCall> Done => [.. _done];

    /// <summary>Invalid results: an acknowledged value is missing, or an older one has returned.</summary>
    public IReadOnlyList<string> Wrong => [.. _wrong];

    public long Retries => _client.Retries;

    /// <summary>Starts the clients and waits until each has written.</summary>
    public static async Task<PacedClients> StartAsync(
        IReadOnlyList<Uri> endpoints, int clients, TimeSpan pause, RequestOptions options, ClientSecurityOptions? login = null)
    {
        var load = new PacedClients(endpoints, clients, pause, options, login ?? new ClientSecurityOptions());
        await Processes.Wait.UntilAsync("every client has written", () => load._written.All(written => written.Acknowledged is not null));
        return load;
    }

    /// <summary>Finishes the pending calls, then reads every key from all of its owners.</summary>
    public async Task EndAndCheckAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
        for (int number = 0; number < _written.Length; number++)
        {
            KvResult<EntrySnapshot> reply =
                await _client.GetAsync(KeyOf(number), new RequestOptions(R: 3, Mode: QuorumMode.Strict), CancellationToken.None);
            Judge(number, reply, isLast: true);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_clients);
        _stop.Dispose();
        _client.Dispose();
    }

    private async Task LiveAsync(int number, TimeSpan pause)
    {
        using var ticks = new PeriodicTimer(pause);
        for (int step = 0; !_stop.IsCancellationRequested; step++)
        {
            if (step % 2 == 0 && !_written[number].MustRead)
                await WriteAsync(number, step);
            else
                await ReadAsync(number);
            await ticks.WaitForNextTickAsync();
        }
    }

    private async Task WriteAsync(int number, int step)
    {
        Written written = _written[number];
        string value = $"client {number} step {step}";
        TimeSpan started = Now;
        var put = new PutRequest(Encoding.UTF8.GetBytes(value), Context: written.Context);
        KvResult<WriteReceipt> reply = await _client.PutAsync(KeyOf(number), put, _options, CancellationToken.None);
        _done.Enqueue(new PacedCall(IsWrite: true, KeyOf(number).ToString(), started, Now, reply.Error));
        if (reply.Error is null)
        {
            written.Acknowledged = value;
            written.UnsureBefore = written.Unsure.Count;
            written.Context = reply.Value.Context;
        }
        else if (reply.Error.Outcome == KvOutcome.Indeterminate)
        {
            written.Unsure.Add(value);
        }

        // An indeterminate write may have left siblings; only a read returns the context that covers them.
        written.MustRead = reply.Error is not null || reply.Value.Context is null;
    }

    private async Task ReadAsync(int number)
    {
        TimeSpan started = Now;
        KvResult<EntrySnapshot> reply = await _client.GetAsync(KeyOf(number), _options, CancellationToken.None);
        _done.Enqueue(new PacedCall(IsWrite: false, KeyOf(number).ToString(), started, Now, reply.Error));
        if (reply.Error is not null)
            return;
        Judge(number, reply, isLast: false);
        _written[number].Context = reply.Value.Context;
        _written[number].MustRead = false;
    }

    // Each key has one writer, which replaces what it has read. So a read returns the last acknowledged value, or a
    // later indeterminate write that replaced it. An indeterminate write may also appear as a sibling, at any later
    // time.
    private void Judge(int number, KvResult<EntrySnapshot> reply, bool isLast)
    {
        Written written = _written[number];
        string when = isLast ? "at the end" : $"at {Now.TotalSeconds:0.0} s";
        if (reply.Error is { } error)
        {
            if (isLast)
                _wrong.Enqueue($"client {number} {when}: {error.Detail}");
            return;
        }

        string[] values = [.. reply.Value.Siblings.Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span))];
        string expected = $"'{written.Acknowledged}'" + string.Concat(written.Unsure.Select(value => $" or '{value}'"));
        bool holds = values.Any(value => value == written.Acknowledged || written.Unsure.Skip(written.UnsureBefore).Contains(value));
        if (!holds || values.Any(value => value != written.Acknowledged && !written.Unsure.Contains(value)))
            _wrong.Enqueue($"client {number} {when}: expected {expected}, found [{string.Join(" | ", values)}]");
    }

    private static EntryKey KeyOf(int number) => EntryKey.FromText(Bucket, $"client-{number}");

    private sealed class Written
    {
        public string? Acknowledged { get; set; }

        /// <summary>Writes with an indeterminate outcome.</summary>
        public List<string> Unsure { get; } = [];

        /// <summary>How many of them came before the acknowledged one.</summary>
        public int UnsureBefore { get; set; }

        public CausalContext? Context { get; set; }

        public bool MustRead { get; set; }
    }
}
