using AkkaKv.Api;
using AkkaKv.Core.Versions;
using AkkaKv.Node.Events;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Purging;

/// <summary>Runs the purges of this node, one at a time: on command, and when the interval has passed.</summary>
/// <remarks>
/// A command needs a round that begins after it. So it ends a scheduled round, and all commands that arrive during a commanded one
/// share the next.
/// </remarks>
internal sealed class MemberPurges(PurgeScope node)
{
    private const int RememberedIdsMax = 256;

    // A member that was down may be back by then, and there is time for several rounds before the deadline.
    private const int RepetitionsPerInterval = 6;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    // A node that has just started needs its disk for hints and repairs, and may not reach its peers yet.
    private static readonly TimeSpan StartDelay = TimeSpan.FromMinutes(5);

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<string, PurgeRound> _byId = new(StringComparer.Ordinal);
    private PurgeRound? _latest;
    private PurgeRound? _waiting;
    private Action? _endScheduled;
    private volatile PurgeTimes _times = new();

    public PurgeTimes Times => _times;

    /// <summary>A repeated id begins nothing.</summary>
    public MemberPurge Begin(string id)
    {
        lock (_gate)
        {
            if (!_byId.TryGetValue(id, out PurgeRound? round))
            {
                _byId.Add(id, round = _waiting ??= new PurgeRound(node, isCommanded: true));
                _times = _times with { CommandId = id, CommandedAt = node.Clock.GetUtcNow() };
            }

            if (_byId.Count > RememberedIdsMax)
                _byId.RemoveAt(0);
            if (_waiting is not null)
                _endScheduled?.Invoke();
            return round.Status;
        }
    }

    /// <param name="id">Null for the latest round.</param>
    public MemberPurge StatusOf(string? id)
    {
        lock (_gate)
        {
            if (id is null)
                return (_waiting ?? _latest)?.Status ?? new(node.Self.Name, PurgeState.None, 0, "", []) { FinishedAt = StoredEnd() };
            return _byId.GetValueOrDefault(id)?.Status
                ?? MemberPurge.Failed(node.Self.Name, "It was unreachable when the purge began, or has restarted since.");
        }
    }

    /// <summary>Ends when the node has stopped, and never throws.</summary>
    public async Task RunAsync(Task stopped)
    {
        DateTimeOffset startedAt = node.Clock.GetUtcNow(), last = StoredEnd() ?? node.Store.Identity.CreatedAt;
        TimeSpan interval = node.Plan.PurgeInterval, rest = RestAfter(node.Store.Status.PurgeHasRemains);
        using var ticks = new PeriodicTimer(Tick, node.Clock);
        while (await ticks.WaitForNextTickAsync() && !stopped.IsCompleted)
        {
            // A clock that was set back must not postpone the round.
            DateTimeOffset now = node.Clock.GetUtcNow();
            bool isDue = interval > TimeSpan.Zero && (now - startedAt).Duration() >= StartDelay
                && (now - last >= rest || last - now > StartDelay);
            if (!isDue && Volatile.Read(ref _waiting) is null)
                continue;
            PurgeRound round = await RunNextAsync(stopped);
            (last, rest) = (node.Clock.GetUtcNow(), RestAfter(round.NeedsRepetition));
        }

        TimeSpan RestAfter(bool hasRemains) => node.Plan.PurgeInterval / (hasRemains ? RepetitionsPerInterval : 1);
    }

    private async Task<PurgeRound> RunNextAsync(Task stopped)
    {
        using var ended = new CancellationTokenSource();
        var replaced = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        PurgeRound round;
        lock (_gate)
        {
            (round, _waiting) = (_waiting ?? new PurgeRound(node, isCommanded: false), null);
            _times = _times with { BeganAt = node.Clock.GetUtcNow() };
            (_latest, _endScheduled) = (round, round.IsCommanded ? null : () => replaced.TrySetResult());
        }

        Task running = round.RunAsync(ended.Token);
        await Task.WhenAny(running, stopped, replaced.Task);
        await ended.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
        if (!running.IsCompletedSuccessfully)
            round.Fail($"Its purge has stopped: {running.Exception?.InnerException?.Message ?? "the node stops, or purges on command."}");
        if (!running.IsCanceled && (round.IsCommanded || node.HasLog))
            Log(round.Status);
        return round;
    }

    private void Log(MemberPurge end) => node.Plan.Log(end.State == PurgeState.Clean
        ? new(NodeEventId.Purged, NodeEventLevel.Information, "The purge has removed all deleted values from this node's files.")
        : new(NodeEventId.PurgeIncomplete, NodeEventLevel.Warning, $"Deleted values may remain. {string.Join(' ', end.Remains)}"));

    // The file has no checksum, so its time may be any number.
    private DateTimeOffset? StoredEnd() => node.Store.Status.PurgedAtMillis is > 0 and < ValueContent.LastMillis and var millis
        ? DateTimeOffset.FromUnixTimeMilliseconds(millis)
        : null;
}
