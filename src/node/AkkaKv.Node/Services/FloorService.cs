using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Topology;

namespace AkkaKv.Node.Services;

/// <summary>Raises the floors of the cluster for a restore, and waits until the members use them.</summary>
internal sealed class FloorService(TopologyService topology, TimeProvider clock) : IFloorAdmin
{
    // Floors never fall, so a clock that is years ahead would stop Snowflake ids for years.
    private const long SkewMillisMax = 600_000;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    public async ValueTask<KvResult<FloorsReceipt>> RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken)
    {
        long now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var seen = new NumberFloors((ulong)order.Round, order.Counter, order.SeenMillis);
        if ((seen.IsValid ? FaultOf(order, now) : FloorReasons.OutOfRange().Text) is { } fault)
            return RequestErrors.ChangeRefused(fault);
        NumberFloors estimated = seen.After(now), floors = estimated with { Counter = order.CountersFrom ?? estimated.Counter };
        KvResult<ChangeReceipt> decided = await topology.DecideAsync(replyTo => new RaiseFloorsRequest(floors, replyTo), cancellationToken);
        if (!decided.TryGetValue(out ChangeReceipt? receipt, out KvError? error))
            return error;
        using var ticks = new PeriodicTimer(PollInterval, clock);
        for (long began = clock.GetTimestamp(); ; await ticks.WaitForNextTickAsync(cancellationToken))
        {
            if (!(await topology.StatusAsync(cancellationToken)).TryGetValue(out ClusterStatus? status, out error))
                return error;

            IEnumerable<string> entered = status.Progress
                .Where(one => ReportedEpochs.Reaches(one.EnteredEpoch, receipt.Epoch, status.Epoch, aheadMax: 0))
                .Select(static one => one.Node);
            string[] behind = [.. status.Members.Select(static member => member.Name).Except(entered, StringComparer.Ordinal)];
            if (behind.Length == 0 || clock.GetElapsedTime(began) > Patience)
                return new FloorsReceipt((long)RegisterState.StartOf(floors.Round), floors.Counter, behind);
        }
    }

    private static string? FaultOf(FloorsOrder order, long now)
    {
        if (order.NowMillis < now - SkewMillisMax || order.NowMillis > now + SkewMillisMax)
            return "The clocks of the caller and of the node differ by more than 10 minutes. Correct the wrong one.";
        if (order.SeenMillis > now + SkewMillisMax)
            return "The node's clock is more than 10 minutes behind the backup, so ids could repeat. Correct the clock.";
        long lowest = Math.Max(1, order.Counter);
        return order.CountersFrom < lowest
            ? $"Tickets and increments must continue at {lowest} or above, which the backup has reserved; found {order.CountersFrom}."
            : null;
    }
}
