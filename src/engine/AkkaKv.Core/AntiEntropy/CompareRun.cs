using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>The pairs of one <see cref="CompareStartRequest"/>, and how many of them are left.</summary>
/// <remarks>
/// Its pairs have their own states, apart from those of the ring. So an exchange that began earlier, or for another reason, does
/// not count for the run.
/// </remarks>
internal sealed class CompareRun
{
    private readonly CompareStartRequest _start;
    private readonly Queue<PairState> _waiting;
    private readonly List<PairState> _states;

    public CompareRun(CompareStartRequest start, RandomSource random)
    {
        _start = start;
        _states = [.. start.Pairs.Select(pair => new PairState(pair) { Run = this })];
        _waiting = new(ExchangeSchedule.Shuffled(_states, random));
        Left = _states.Count;
    }

    public ulong Number => _start.Run;

    public long RingEpoch => _start.RingEpoch;

    public bool IsPushOnly => _start.IsPushOnly;

    public bool IsFetchOnly => _start.IsFetchOnly;

    /// <summary>Pairs that are not compared yet.</summary>
    public int Left { get; private set; }

    /// <summary>Keys of the compared pairs that one side could not read.</summary>
    public long DamagedKeys { get; private set; }

    public bool HasWaiting => _waiting.Count > 0;

    /// <summary>The next pair to compare now; null when there is none.</summary>
    public PairState? Take(IActorContext context, RingSnapshot? ring, Func<NodeId, bool> reachable)
    {
        for (int left = _waiting.Count; left > 0; left--)
        {
            PairState state = _waiting.Dequeue();
            if (state.IsGone)
                continue;
            if (state.NotBefore <= context.Now && reachable(state.Pair.Peer) && !AwaitsNearPeer(state))
                return state;
            _waiting.Enqueue(state);
        }

        return null;

        // After the owners of this datacenter, a far one has little left to send.
        bool AwaitsNearPeer(PairState state) => !IsNear(state)
            && StatesOf(state.Pair.Partition).Any(other => other.FinishedAt is null && IsNear(other) && reachable(other.Pair.Peer));

        bool IsNear(PairState state) => ring?.AreNear(context.Self.Node, state.Pair.Peer) is not false;
    }

    public IEnumerable<PairState> StatesOf(int partition) => _states.Where(state => state.Pair.Partition == partition);

    /// <summary>Compares a partition from now on, with these pairs. Its earlier exchanges do not count.</summary>
    public void Restart(int partition, IEnumerable<ExchangePair> pairs)
    {
        foreach (PairState state in StatesOf(partition))
            (state.IsGone, Left) = (true, Left - (state.FinishedAt is null ? 1 : 0));
        _states.RemoveAll(static state => state.IsGone);
        foreach (ExchangePair pair in pairs)
        {
            _states.Add(new PairState(pair) { Run = this });
            _waiting.Enqueue(_states[^1]);
            Left++;
        }
    }

    public void Finish(IActorContext context, PairState state, int damaged)
    {
        state.FinishedAt = context.Now;
        Left--;
        DamagedKeys += damaged;
        Report(context, [state.Pair], Reason.None);
    }

    /// <summary>An exchange was given up; the pair is compared again later.</summary>
    public void PutOff(IActorContext context, PairState state, TimeSpan notBefore, Reason why)
    {
        state.NotBefore = notBefore;
        state.Failures++;
        _waiting.Enqueue(state);
        Report(context, [], why);
    }

    /// <summary>Another run replaces this one, so its exchanges under way do not count.</summary>
    public void Abandon()
    {
        _waiting.Clear();
        foreach (PairState state in _states)
            state.IsGone = true;
    }

    // A purge polls instead.
    public void Report(IActorContext context, IReadOnlyList<ExchangePair> done, Reason waiting)
    {
        if (!_start.IsOfPurge)
            context.Send(_start.ReplyTo, new CompareResponse(Number, done, Left, DamagedKeys, waiting));
    }
}
