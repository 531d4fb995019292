using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Core.Backups;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Overview;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Backups;

/// <summary>Passes the requests of a backup on to the members, and coordinates its cut. See ADR 106.</summary>
/// <remarks>A cut ignores the cancellation of its client. So neither the distance nor the death of a client prolongs a pause.</remarks>
internal sealed class BackupRelay(MemberCalls members, GatewayOptions gateway, Func<RingSnapshot?> newestRing, TimeProvider clock)
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private long NowMillis => clock.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task<KvResult<BackupReceipt>> SendAsync(BackupOrder order)
    {
        if (newestRing() is not { } ring)
            return NodeErrors.NoRing();
        IEnumerable<string> known = ring.MembersInOrder.Select(static member => member.Node.Name);
        if (order.Members is null || order.Members.Intersect(known).Count() != order.Members.Count)
            return RequestErrors.ChangeRefused("\"members\" must name members, each at most once. 'akkakv status' lists them.");
        if (order.Action is BackupAction.Pause or BackupAction.Resume)
            return RequestErrors.ChangeRefused("Only the nodes pause each other. Use the action \"cut\".");
        KvResult<BackupReceipt> result = await (order.Action == BackupAction.Cut ? CutAsync(order) : AskAllAsync(order));
        int leftOutMax = gateway.With(ring.Buckets).QuorumsOf(bucket: null, ring)
            .Min(quorum => CutTally.LeftOutMax(ring.ReplicaCount, quorum.CopiesIn(ring)));
        return result.ValueOrDefault is { } receipt
            ? receipt with { LeftOutMax = leftOutMax, NowMillis = order.Action == BackupAction.Cut ? receipt.NowMillis : NowMillis }
            : result;
    }

    private static KvResult<BackupReceipt> Combine(KvResult<BackupReceipt>[] all) =>
        Array.Find(all, static one => !one.IsSuccess).Error is { } error
            ? error
            : new BackupReceipt([.. all.SelectMany(static one => one.Value.Checkpoints)], all is [var only] ? only.Value.Bytes : null)
            {
                Logs = all is [{ Value.Logs: not null }, ..] ? [.. all.SelectMany(static one => one.Value.Logs ?? [])] : null,
                IsPurging = Array.Exists(all, static one => one.Value.IsPurging),
            };

    private async Task<KvResult<BackupReceipt>> CutAsync(BackupOrder order)
    {
        // No node should hold its writes for a member that is down.
        if ((await AskAllAsync(order with { Action = BackupAction.Probe })).Error is { } unfit)
            return unfit;
        var tally = new CutTally([.. order.Members.Select(static name => new NodeId(name))]);
        order = order with { Id = Guid.NewGuid().ToString("n") };
        KvResult<BackupReceipt> paused = await AskAllAsync(order with { Action = BackupAction.Pause }, tally);

        // If the cut succeeds, all members are paused now. So it has each write that was acknowledged before, and none that begins later.
        long instantMillis = NowMillis;
        KvResult<BackupReceipt> resumed = await AskAllAsync(order with { Action = BackupAction.Resume }, tally);
        if (tally.IsInstant)
            return resumed.Value with { NowMillis = instantMillis };
        await AskAllAsync(order with { Action = BackupAction.Close });

        // A client would repeat a retryable request at once, and so hold the writes again and again.
        return (paused.Error ?? resumed.Error) is { } error ? error with { Code = KvErrorCode.ChangeRefused, Retryable = false } : resumed;
    }

    private async Task<KvResult<BackupReceipt>> AskAllAsync(BackupOrder order, CutTally? tally = null)
    {
        KvResult<BackupReceipt>[] all = await Task.WhenAll(order.Members.Select(member => AskAsync(member, order with { Members = [] })));
        foreach ((string member, KvResult<BackupReceipt> result) in order.Members.Zip(all))
            tally?.Take(new NodeId(member), result.IsSuccess);
        return Combine(all);
    }

    private async Task<KvResult<BackupReceipt>> AskAsync(string member, BackupOrder order)
    {
        MemberResponse response;
        try
        {
            // The call to this node has no timeout of its own, and its disk may hang.
            response = await CallAsync(member, order).WaitAsync(CallTimeout);
        }
        catch (TimeoutException)
        {
            response = new(Failure: "It did not respond in time. Check its load and its disk.");
        }

        KvError error = response.Error ?? new(KvErrorCode.NoCheckpoint, response.Failure ?? "Its response is empty.", Retryable: true);
        return response.Backup is { } receipt ? receipt : error with { Detail = $"{member}: {error.Detail}" };
    }

    // One cut link must not cost the backup its instant.
    private async Task<MemberResponse> CallAsync(string member, BackupOrder order)
    {
        foreach (string third in members.Reaches(member) ? [] : members.ReachablePeers)
        {
            MemberResponse response = await members.CallAsync(third, new() { PassedOn = order with { Members = [member] } }, CallTimeout);
            if (response is { Backup: not null } or { Error: not null })
                return response;
        }

        return await members.CallAsync(member, new MemberRequest(Backup: order), CallTimeout);
    }
}
