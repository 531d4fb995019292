using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Ids;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;

namespace AkkaKv.Node.Services;

/// <summary>The ids of a node for its callers.</summary>
internal sealed class IdService(
    INodeRuntime runtime, StrongService strong, GatewayCalls calls, NodeId self, IdOptions? options, KvLimits limits, TimeProvider clock)
    : IIdService
{
    private readonly SnowflakeLayout _layout = (options ?? new IdOptions()).Layout;
    private readonly BulkPace _pace = new();
    private readonly ClientLeaseService? _leases = options is null ? null : new(strong, calls, self, options, limits, clock);

    public ValueTask<KvResult<IdBatch>> NextAsync(IdScheme scheme, int count = 1, CancellationToken cancellationToken = default)
    {
        if (count is < 1 or > IIdService.CountMax)
            return new(RequestErrors.IdCount(count));
        return scheme switch
        {
            IdScheme.UuidV4 => MakeAsync(count, () => Texts(count, Guid.NewGuid).ToArray(), cancellationToken),
            IdScheme.UuidV7 => MakeAsync(count, () => Sorted(count), cancellationToken),
            IdScheme.Snowflake => AskAsync(IdAddresses.Snowflake(self), count, cancellationToken),
            IdScheme.Ticket => AskAsync(IdAddresses.TicketGateway(self), count, cancellationToken),
            IdScheme.Increment when options is { IncrementNodes: 0 } => new(NodeErrors.IncrementNotConfigured(self.Name)),
            IdScheme.Increment => AskAsync(IdAddresses.Increment(self), count, cancellationToken),
            _ => throw new InvariantException($"Every scheme has its maker; {scheme} has none"),
        };
    }

    public ValueTask<KvResult<SnowflakeInfo>> DecodeAsync(long id, CancellationToken cancellationToken = default)
    {
        if (id < 0)
            return new(RequestErrors.NegativeId(id));
        SnowflakeId parts = SnowflakeId.Decode(id, _layout);
        return new(new SnowflakeInfo(
            id, DateTimeOffset.UnixEpoch.AddMilliseconds(parts.UnixMillis), parts.Datacenter, parts.Machine, parts.Sequence));
    }

    public ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken) =>
        _leases is null ? new(NodeErrors.NoIds(self.Name)) : _leases.LeaseWorkerAsync(holder, nowMillis, cancellationToken);

    public ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken) =>
        _leases is null ? new(NodeErrors.NoIds(self.Name)) : _leases.ReleaseWorkerAsync(holder, lastMillis, cancellationToken);

    private async ValueTask<KvResult<IdBatch>> MakeAsync(int count, Func<string[]> make, CancellationToken cancellationToken) =>
        new IdBatch(await _pace.RunAsync(count, make, cancellationToken));

    private async ValueTask<KvResult<IdBatch>> AskAsync(Address maker, int count, CancellationToken cancellationToken)
    {
        if (options is null)
            return NodeErrors.NoIds(self.Name);
        bool isAsked = runtime.TryAsk(
            maker, count, static (count, replyTo) => new IdsRequest(count, 0, replyTo), cancellationToken, out ValueTask<Message> reply);
        if (!isAsked)
            return ErrorOf(IdErrors.Busy(self.ToString(), runtime.CallsWaiting));
        try
        {
            var response = (IdsResponse)await reply;
            if (response.Refusal is { } refusal)
                return ErrorOf(refusal);
            string? warning = maker == IdAddresses.Snowflake(self) ? IdErrors.HorizonWarning(_layout, clock.GetUtcNow()) : null;
            return new IdBatch(await _pace.RunAsync(count, () => Expand(response.Ranges, count), cancellationToken), warning);
        }
        catch (NodeStoppedException)
        {
            return NodeErrors.Stopped(self.Name, KvOutcome.NotAttempted);
        }
    }

    private static List<string> Expand(IReadOnlyList<IdRange> ranges, int count)
    {
        var ids = new List<string>(count);
        foreach (IdRange range in ranges)
        {
            for (int i = 0; i < range.Count; i++)
                ids.Add((range.First + (i * range.Step)).ToString(CultureInfo.InvariantCulture));
        }

        return ids;
    }

    private static IEnumerable<string> Texts(int count, Func<Guid> make) => Enumerable.Range(0, count).Select(_ => make().ToString());

    // Ids of one millisecond come in no order, so sort them.
    private string[] Sorted(int count)
    {
        DateTimeOffset now = clock.GetUtcNow();
        string[] texts = [.. Texts(count, () => Guid.CreateVersion7(now))];
        Array.Sort(texts, StringComparer.Ordinal);
        return texts;
    }

    private KvError ErrorOf(IdRefusal refusal) => new(
        refusal.Kind switch
        {
            IdRefusalKind.Count => KvErrorCode.InvalidCount,
            IdRefusalKind.Busy => KvErrorCode.Busy,
            _ => KvErrorCode.IdsUnavailable,
        },
        refusal.Detail,
        Retryable: refusal.IsRetryable,
        Nodes: refusal.Kind == IdRefusalKind.Count ? null : [self.Name]);
}
