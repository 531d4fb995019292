using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Locks;
using Microsoft.Extensions.Options;

namespace LeaderWorker;

/// <summary>The number of carts in samples/ShopCart, and the leader that counted them.</summary>
public sealed record Report(int Carts, string Worker, long FencingToken)
{
    public const string Bucket = "strong:reports";
    public const string Key = "carts";
}

public sealed class WorkerOptions
{
    public string Name { get; set; } = $"{Environment.MachineName}:{Environment.ProcessId}";

    public TimeSpan Interval { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>How long the others wait for a leader that has died or hangs.</summary>
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(10);
}

/// <summary>Publishes the report while this process leads.</summary>
public sealed class ReportWorker : LeaderService
{
    public const string Election = "cart-report";

    private readonly IAkkaKvClient _client;
    private readonly WorkerOptions _options;
    private readonly ILogger _log;

    public ReportWorker(IAkkaKvClient client, IOptions<WorkerOptions> options, ILogger<ReportWorker> log)
        : base(client.StrongBucket(StrongBuckets.Locks), Election, log)
    {
        (_client, _options, _log) = (client, options.Value, log);
        Lease = _options.Lease;
    }

    protected override async Task LeadAsync(long fencingToken, CancellationToken cancellationToken)
    {
        using var ticks = new PeriodicTimer(_options.Interval);
        while (await ticks.WaitForNextTickAsync(cancellationToken))
        {
            try
            {
                int carts = await _client.Bucket<byte[]>("shop-carts").KeysAsync("", cancellationToken).CountAsync(cancellationToken);
                if (await TryPublishAsync(new Report(carts, _options.Name, fencingToken), cancellationToken))
                    continue;
                _log.LogWarning("A newer leader has published the report. This process steps down.");
                return;
            }
            catch (AkkaKvException failed) when (failed is AkkaKvUnavailableException or AkkaKvIndeterminateException)
            {
                _log.LogWarning("The report failed, and runs again after the interval. {Reason}", failed.Message);
            }
        }
    }

    // A lease alone is not enough:
    // 1. This process counts, and is paused for longer than its lease.
    // 2. Another one takes over, and publishes with a larger token.
    // 3. This one continues, and sends its old count. The key refuses the smaller token.
    private async Task<bool> TryPublishAsync(Report report, CancellationToken cancellationToken)
    {
        var put = new StrongStep(StepKind.Put, Encoding.UTF8.GetBytes(Report.Key))
        {
            Value = JsonSerializer.SerializeToUtf8Bytes(report),
            ContentType = "application/json",
            FencingToken = report.FencingToken,
        };
        return (await _client.ExecuteAsync(new StrongRequest(Report.Bucket, [put]), cancellationToken)).Value.Succeeded;
    }
}
