using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Purging;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Services;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.Node.Purging;

/// <summary>The parts of its node that a purge uses.</summary>
/// <param name="Ring">Returns null before the first one.</param>
/// <param name="Reaches">Whether a peer is reachable now.</param>
internal sealed record PurgeScope(
    NodePlan Plan, INodeStore Store, GatewayCalls Actors, Func<RingSnapshot?> Ring, Func<NodeId, bool> Reaches, TimeProvider Clock)
{
    /// <summary>Returns null when the member is silent.</summary>
    public required Func<NodeId, Task<NodeReport?>> ReportOfAsync { get; init; }

    /// <summary>Returns what makes this node's clock the cluster's.</summary>
    public required Func<TimeSpan> ClockCorrection { get; init; }

    public bool HasHintsInDatabase { get; init; }

    public NodeId Self => Plan.Actors.Self;

    public bool HasLog => Plan.DataDirectory is not null || Plan.Disk is not null;
}

/// <summary>One purge of this node: the bytes of values that were gone at its begin leave all files. See ADR 166.</summary>
/// <remarks>Each step makes garbage that a later one removes. A step that fails notes what remains, and the others still run.</remarks>
/// <param name="isCommanded">An operator waits, so it takes more of the disk, and waits less for obstacles.</param>
internal sealed class PurgeRound(PurgeScope node, bool isCommanded)
{
    // Partitions at a time. A sweep mostly waits.
    private const int CommandedWalksMax = 8;
    private const int SweepsMax = 64;
    private const int AttemptsMax = 7;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);

    // Together the attempts outlast the intent of a dead coordinator.
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(3);

    // The times of ids and intents come from other members, whose idea of the cluster's time differs a little.
    private static readonly TimeSpan ClockError = TimeSpan.FromSeconds(1);

    private readonly List<string> _remains = [];
    private volatile MemberPurge _status = new(node.Self.Name, PurgeState.Running, 0, "waits for its turn", []);

    public bool IsCommanded => isCommanded;

    /// <summary>Safe to read from any thread.</summary>
    public MemberPurge Status => _status;

    /// <summary>Another round may remove more, even if no operator does anything.</summary>
    public bool NeedsRepetition { get; private set; }

    private TimeSpan Patience => isCommanded ? TimeSpan.FromMinutes(1) : TimeSpan.FromHours(1);

    // Each member asks all others.
    private TimeSpan HintsPoll => TimeSpan.FromSeconds(isCommanded ? 0.5 : 5);

    public async Task RunAsync(CancellationToken cancellation)
    {
        DateTimeOffset before = node.Clock.GetUtcNow() + node.ClockCorrection() + ClockError;
        if (node.Ring() is not { } ring)
        {
            _remains.Add(PurgeRemains.NoRing);
        }
        else if (node.HasLog || node.Store.Status.Backlog is not null)
        {
            NodeId[] unreachable = await AwaitHintsAsync(ring, cancellation);
            await CompareAsync(ring, unreachable, cancellation);
            await PurgeKeysAsync(ring, before, cancellation);
            await SweepAsync(ring, cancellation);
            await PurgeEntriesAsync(cancellation);
            if (ring.Second is not null || node.Ring()!.Epoch != ring.Epoch)
                _remains.Add(PurgeRemains.MembersChange);
        }

        await RewriteAsync(cancellation);
        NeedsRepetition = _remains.Count > 0;
        _remains.AddRange(PurgeRemains.OutsideStore(node));
        End();
    }

    public void Fail(string reason)
    {
        _remains.Add(reason);
        NeedsRepetition = true;
        End();
    }

    private void End()
    {
        PurgeState state = _remains.Count == 0 ? PurgeState.Clean : PurgeState.Incomplete;
        _status = new(node.Self.Name, state, Percent: 100, Activity: "", [.. _remains]) { FinishedAt = node.Clock.GetUtcNow() };
    }

    private void Show(string activity, int percent) =>
        _status = _status with { Activity = activity, Percent = Math.Max(_status.Percent, percent), Remains = [.. _remains] };

    /// <summary>Waits for the earlier hints of all members: a delete may have reached no owner yet.</summary>
    /// <remarks>A hint may be the only copy of a write, so it is never dropped.</remarks>
    /// <returns>The members that could not be asked.</returns>
    private async Task<NodeId[]> AwaitHintsAsync(RingSnapshot ring, CancellationToken cancellation)
    {
        NodeId[] peers = [.. ring.MembersInOrder.Select(static member => member.Node).Where(member => member != node.Self)];
        if (peers.Length > 0)
        {
            // An earlier write whose owner stays silent leaves its hint only at its timeout.
            Show("waits for the writes under way", percent: 0);
            await Task.Delay(node.Plan.Actors.Gateway.Timeout + ClockError, node.Clock, cancellation);
        }

        long began = node.Clock.GetTimestamp();
        for ((long least, long advancedAt) = (long.MaxValue, began); ; await Task.Delay(HintsPoll, node.Clock, cancellation))
        {
            TimeSpan age = node.Clock.GetElapsedTime(began) - ClockError;
            NodeId[] asked = [node.Self, .. peers.Where(node.Reaches)];
            NodeReport?[] reports = await Task.WhenAll(asked.Select(node.ReportOfAsync)).WaitAsync(cancellation);
            HintsInfo[][] old = Array.ConvertAll(reports, report => report?.Hints.Where(hints => hints.OldestAge >= age).ToArray() ?? []);
            HintsInfo[][] deliverable = Array.ConvertAll(old, held => Array.FindAll(held, hints => asked.Contains(new(hints.Target))));
            string[] awaited = [.. asked.Where((_, index) => reports[index] is not { IsComplete: true } || deliverable[index].Length > 0)
                .Select(static member => member.Name)];
            long keys = deliverable.SelectMany(static held => held).Sum(static hints => hints.Keys);
            if (keys < least)
                (least, advancedAt) = (keys, node.Clock.GetTimestamp());
            if (awaited.Length == 0 || HasWaited(advancedAt, Patience))
            {
                _remains.AddRange(old[0].Select(PurgeRemains.Of));
                if (awaited.Length > 0)
                    _remains.Add(PurgeRemains.HintsAwaited(awaited));
                return [.. peers.Except(asked)];
            }

            Show($"waits for the hints of {PurgeRemains.Count(keys)}", percent: 0);
        }
    }

    // This node may have missed a delete. It only fetches, because each owner runs its own round.
    private async Task CompareAsync(RingSnapshot ring, NodeId[] unreachable, CancellationToken cancellation)
    {
        ExchangePair[] all = [.. ring.PartitionsOf(node.Self).SelectMany(partition =>
            ring.OwnersOf(partition).Where(owner => owner != node.Self).Select(owner => new ExchangePair(partition, owner)))];
        ExchangePair[] pairs = Array.FindAll(all, pair => node.Reaches(pair.Peer));
        (ulong run, int left, long advancedAt) = ((ulong)Random.Shared.NextInt64(), pairs.Length, node.Clock.GetTimestamp());
        try
        {
            while (left > 0 && node.Clock.GetElapsedTime(advancedAt) < 5 * Patience && node.Ring()!.Epoch == ring.Epoch
                && pairs.Count(pair => !node.Reaches(pair.Peer)) is var lost && (lost < left || !HasWaited(advancedAt, RetryPause)))
            {
                Show("compares its keys with the other owners", 10 * (pairs.Length - left) / pairs.Length);
                if (await AskAsync(run, pairs, cancellation) is { } done && done.Left < left)
                    (left, advancedAt) = (done.Left, node.Clock.GetTimestamp());
                await Task.Delay(Poll, node.Clock, cancellation);
            }
        }
        finally
        {
            await AskAsync(run + 1, [], CancellationToken.None);
        }

        IEnumerable<NodeId> absent = all.Select(static pair => pair.Peer).Where(peer => !node.Reaches(peer)).Union(unreachable).Order();
        if (left > 0 || pairs.Length < all.Length || unreachable.Length > 0)
            _remains.Add(PurgeRemains.NotCompared([.. absent.Select(static peer => peer.Name)]));

        ValueTask<CompareResponse?> AskAsync(ulong number, ExchangePair[] wanted, CancellationToken token) =>
            node.Actors.AskAsync<CompareResponse>(
                ActorRole.AntiEntropy,
                to => new CompareStartRequest(number, ring.Epoch, wanted, IsPushOnly: false, to) { IsFetchOnly = true, IsOfPurge = true },
                token);
    }

    // Only the partitions with an obstacle that may end are walked again.
    private async Task PurgeKeysAsync(RingSnapshot ring, DateTimeOffset before, CancellationToken cancellation)
    {
        var left = new IReadOnlyList<KeysLeft>[ring.Partitions];
        int[] open = [.. Enumerable.Range(0, ring.Partitions)];
        for (int attempt = 1; ; attempt++)
        {
            await AskEachAsync(open, isCommanded ? CommandedWalksMax : 1, left, RequestOf, Examines, cancellation);
            open = Array.FindAll(open, partition => left[partition].Any(keys =>
                keys.Obstacle != PurgeObstacle.Owners || ReachesOwners(partition)));
            if (open.Length == 0 || attempt == AttemptsMax)
                break;
            KeysLeft longest = open.SelectMany(partition => left[partition]).MaxBy(static keys => keys.WaitMillis)!;
            await WaitAsync(longest, cancellation);
        }

        _remains.AddRange(KeysLeft.Sum(left.SelectMany(static keys => keys)).Select(PurgeRemains.Of));

        void Examines(int done) => Show("examines its keys", 10 + (35 * (ring.Partitions - open.Length + done) / ring.Partitions));

        bool ReachesOwners(int partition) => ring.OwnersOf(partition).All(owner => owner == node.Self || node.Reaches(owner));

        Message RequestOf(int partition, Address replyTo) =>
            new PurgeKeysRequest(partition, before.ToUnixTimeMilliseconds(), node.Plan.Actors.Gateway.Timeout, replyTo)
            {
                IsPaced = !isCommanded,
                HasLog = node.HasLog,
                ReachesOwners = ReachesOwners(partition),
            };
    }

    // The wall clock decides what is old, and it may be set meanwhile.
    private async Task WaitAsync(KeysLeft keys, CancellationToken cancellation)
    {
        TimeSpan wait = keys.WaitMillis > 0 ? TimeSpan.FromMilliseconds(keys.WaitMillis) + ClockError : RetryPause;
        (long began, DateTimeOffset end) = (node.Clock.GetTimestamp(), node.Clock.GetUtcNow() + wait);
        while (!HasWaited(began, wait) && end - node.Clock.GetUtcNow() is { Ticks: > 0 } rest)
        {
            Show(PurgeRemains.WaitFor(keys.Obstacle, rest), percent: 0);
            await Task.Delay(Poll, node.Clock, cancellation);
        }
    }

    private async Task SweepAsync(RingSnapshot ring, CancellationToken cancellation)
    {
        var left = new IReadOnlyList<KeysLeft>[ring.Partitions];
        await AskEachAsync(
            [.. Enumerable.Range(0, ring.Partitions)],
            isCommanded ? SweepsMax : 1,
            left,
            static (partition, replyTo) => new PurgePagesRequest(partition, replyTo),
            done => Show("frees the old pages of large values", 45 + (5 * done / ring.Partitions)),
            cancellation);
        _remains.AddRange(KeysLeft.Sum(left.SelectMany(static keys => keys)).Select(PurgeRemains.Of));
    }

    // The entries of the replicated logs have the values that were written, also those that were deleted since.
    private async Task PurgeEntriesAsync(CancellationToken cancellation)
    {
        for (long began = node.Clock.GetTimestamp(); ; await Task.Delay(Poll, node.Clock, cancellation))
        {
            Show("removes the applied entries of its logs", percent: 50);
            if (await node.Actors.AskAsync<PurgeResponse>(ActorRole.Groups, static to => new PurgeEntriesRequest(to), cancellation) is { })
                return;
            if (!HasWaited(began, Patience))
                continue;
            _remains.Add(PurgeRemains.EntriesKept);
            return;
        }
    }

    private async Task AskEachAsync(
        int[] partitions, int atOnce, IReadOnlyList<KeysLeft>[] left, Func<int, Address, Message> requestOf, Action<int> advanced,
        CancellationToken cancellation)
    {
        int done = 0;
        advanced(done);
        var options = new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = cancellation };
        await Parallel.ForEachAsync(partitions, options, async (partition, token) =>
        {
            var actor = new Address(node.Self, ActorRole.Purge, (ulong)(partition % node.Plan.Loops));
            PurgeResponse? response;
            while ((response = await node.Actors.AskAsync<PurgeResponse>(actor, to => requestOf(partition, to), token)) is null)
                await Task.Delay(Poll, node.Clock, token);

            // The response arrives on an event loop.
            await Task.Yield();
            left[partition] = response.Left;
            advanced(Interlocked.Increment(ref done));
        });
    }

    private async Task RewriteAsync(CancellationToken cancellation)
    {
        StorePurge purge = node.Store.BeginPurge(hasRemains: _remains.Count > 0);
        try
        {
            for (long workedAt = node.Clock.GetTimestamp(); purge.Progress is { IsFinished: false } progress;)
            {
                string? obstacle = PurgeRemains.FailureOf(node.Store.Status) ?? progress.Obstacle;
                workedAt = obstacle is null ? node.Clock.GetTimestamp() : workedAt;
                if (HasWaited(workedAt, Patience))
                {
                    _remains.Add($"Its files are not all rewritten. {obstacle}");
                    return;
                }

                Show(obstacle is null ? "rewrites its files" : $"waits: {obstacle}", 50 + (progress.Percent / 2));
                await Task.Delay(Poll, node.Clock, cancellation);
            }
        }
        finally
        {
            purge.Abandon();
        }
    }

    private bool HasWaited(long since, TimeSpan time) => node.Clock.GetElapsedTime(since) >= time;
}
