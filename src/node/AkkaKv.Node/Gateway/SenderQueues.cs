using Akka.Actor;
using AkkaKv.Api;

namespace AkkaKv.Node.Gateway;

/// <summary>Runs the requests of one sender for one key one after the other. Safe for several threads.</summary>
/// <remarks>A request is admitted before it waits, so the node's limits on requests and their bytes bound all queues together.</remarks>
internal sealed class SenderQueues(IAkkaKvNode node, TimeProvider clock)
{
    private static readonly KvError Late = new(
        KvErrorCode.Busy,
        "The request's time ended while it waited for an earlier one for the same key, which has failed. Nothing was changed. Retry.",
        Retryable: true);

    private readonly Lock _lock = new();
    private readonly Dictionary<(IActorRef, EntryKey), SenderTurn> _last = [];

    /// <summary>Takes the next place before it returns. <see cref="End"/> must follow.</summary>
    /// <returns>Null when the request may run.</returns>
    public async ValueTask<KvError?> WaitAsync(SenderTurn? turn, TimeSpan? timeout)
    {
        if (turn is null || Enter(turn) is not { } earlier)
            return null;

        // During an outage each request of a long queue would wait for its whole timeout, and keep its place until then.
        long arrived = clock.GetTimestamp();
        KvError? failure = await earlier.Task;
        return failure is { Retryable: true } && clock.GetElapsedTime(arrived) > (timeout ?? node.Limits.RequestTimeout) ? Late : null;
    }

    /// <summary>Lets the next request run, after the response to this one.</summary>
    public void End(SenderTurn? turn, KvError? error)
    {
        if (turn is not { HasEntered: true })
            return;
        lock (_lock)
        {
            if (turn.Ended is null)
                _last.Remove(turn.Line);
        }

        turn.Ended?.SetResult(error);
    }

    private TaskCompletionSource<KvError?>? Enter(SenderTurn turn)
    {
        lock (_lock)
        {
            if (_last.TryGetValue(turn.Line, out SenderTurn? earlier))
                earlier.Ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _last[turn.Line] = turn;
            turn.HasEntered = true;
            return earlier?.Ended;
        }
    }
}

/// <summary>The place of one request in <see cref="SenderQueues"/>.</summary>
internal sealed class SenderTurn(IActorRef sender, EntryKey key)
{
    public (IActorRef, EntryKey) Line => (sender, key);

    public bool HasEntered { get; set; }

    /// <summary>Null while no request waits for this one.</summary>
    public TaskCompletionSource<KvError?>? Ended { get; set; }
}
