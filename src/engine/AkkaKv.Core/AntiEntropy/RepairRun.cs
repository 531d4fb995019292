using AkkaKv.Api;
using AkkaKv.Api.Reasons;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>The figures of a repair on command so far.</summary>
internal sealed class RepairRun(DateTimeOffset startedAt)
{
    private long _differing;
    private long _damaged;
    private long _keysMoved;
    private long _bytesMoved;

    /// <summary>Null while it is under way.</summary>
    public DateTimeOffset? FinishedAt { get; set; }

    /// <summary>Adds an exchange that has ended, whether or not it was completed.</summary>
    public void Add(Exchange exchange)
    {
        _differing += exchange.DifferingKeys;
        _damaged += exchange.DamagedKeys;
        _keysMoved += exchange.KeysMoved;
        _bytesMoved += exchange.BytesMoved;
    }

    public RepairInfo Progress(ExchangeSchedule schedule, Reason waitingFor, IReadOnlyList<ExchangeInfo> exchanges) => new(
        startedAt,
        FinishedAt,
        schedule.RepairDone,
        schedule.RepairPartitions,
        _differing,
        _keysMoved,
        _bytesMoved,
        _damaged,
        FinishedAt is null ? waitingFor.Text : "")
    {
        Exchanges = exchanges,
    };
}
