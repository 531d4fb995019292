using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>The read that a <see cref="KeyGate"/> makes before its next request: for the blocked clients, or to find an intent.</summary>
internal sealed class KeyInspection
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private Stage _stage;
    private AccessMode? _due;
    private DecisionId? _lastIntent;

    private enum Stage
    {
        /// <summary>Requests may begin, after the read that is due.</summary>
        Idle,

        /// <summary>The read is in the key's queue.</summary>
        Reading,

        /// <summary>It has found an intent without a hold, or keeps failing. Requests wait for the next tick, or a settlement.</summary>
        Paused,
    }

    public bool IsDue => _due is not null;

    public bool IsReading => _stage == Stage.Reading;

    public bool StopsRequests => _stage != Stage.Idle;

    /// <summary>When it last began to read a majority.</summary>
    public TimeSpan ReadAt { get; private set; }

    public void RequireOwnCopy() => _due ??= AccessMode.OwnCopy;

    public void RequireMajority() => _due = AccessMode.ReadFirst;

    public void EndPause() => _stage = _stage == Stage.Paused ? Stage.Idle : _stage;

    /// <param name="model">The read has its key and its quorum.</param>
    /// <param name="ended">Gets the value, unless the read has failed or has found an intent.</param>
    public void Begin(IActorContext context, KeyRequest model, Action<IActorContext, HeldValue?> ended)
    {
        Invariant.Require(_stage == Stage.Idle, "a gate makes one read at a time", _stage);

        // Without a pause after a second failure, one handler could repeat these steps without end:
        // 1. A request whose quorum is the primary alone meets an intent at once, and asks for this read.
        // 2. The read has the larger quorum of another request, and is refused at once. The request runs again.
        bool isRepeated = _due == AccessMode.ReadFirst && ReadAt == context.Now;
        var read = new ReadAccess(_due!.Value, (then, _, found) =>
        {
            _stage = Stage.Idle;
            if (found is { Intent.IsEmpty: false })
                Pause(then, model.Key, Intent.DecisionOf(found.Intent));
            else if (found is null && isRepeated)
                _stage = Stage.Paused;
            ended(then, _stage == Stage.Idle ? found : null);
        });
        (_due, _stage, ReadAt) = (null, Stage.Reading, read.Mode == AccessMode.OwnCopy ? ReadAt : context.Now);
        model.Submit(context, read, Timeout);
    }

    // The coordinator may be alive, and work through another proposer. So it gets one tick to finish.
    private void Pause(IActorContext context, StoreKey key, DecisionId? decision)
    {
        if (decision is { } known && known == _lastIntent)
            IntentAbandoned.Report(context, key, known);
        (_lastIntent, _stage, _due) = (decision, Stage.Paused, AccessMode.ReadFirst);
    }
}
