using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>The reads of locks that wait for their owner's turn. This replica's own votes wake them, whichever node proposes.</summary>
/// <remarks>A woken read runs like any other. So a wrong or missed wake-up costs only time, and an absent client gets no lock.</remarks>
/// <param name="waitsMax">Further reads do not wait.</param>
internal sealed class LockWaits(Proposer proposer, int waitsMax)
{
    private readonly RequestBound _bound = new(waitsMax);
    private readonly Dictionary<StoreKey, Watched> _registers = [];

    /// <returns>False when the request runs at once.</returns>
    public bool TryAdd(IActorContext context, RegisterRequest call)
    {
        if (call.Request.WaitTime == TimeSpan.Zero || proposer.Ring is null || !_bound.TryEnter())
            return false;
        if (!_registers.TryGetValue(call.Key, out Watched? register))
            _registers.Add(call.Key, register = new Watched());
        register.Waits.Add((call, context.StartTimer(call.Request.WaitTime, new LockWaitDue(call.Key, call))));
        Load(context, call.Key);
        return true;
    }

    public void OnDue(IActorContext context, LockWaitDue due)
    {
        if (due.Request is null)
            Load(context, due.Key);
        else
            Wake(context, due.Key, call => ReferenceEquals(call, due.Request));
    }

    /// <summary>The replica has read or stored this value.</summary>
    public void Observe(IActorContext context, StoreKey key, ValueContent durable)
    {
        if (!_registers.TryGetValue(key, out Watched? register))
            return;
        RegisterContent? content = RegisterCodec.Decode(durable);
        TimeSpan now = context.Now;
        Wake(context, key, call => AheadOf(call.Request.Steps[0]) is null);
        register.StopTimer(context);
        if (register.Waits.Count == 0)
            return;
        TimeSpan next = register.Waits.Min(wait => RestOf(AheadOf(wait.Call.Request.Steps[0])!));
        register.Expiry = context.StartTimer(next, new LockWaitDue(key, Request: null));

        LockLease? AheadOf(StrongStep step) =>
            content?.LockOf(step.Key)?.Leases.FirstOrDefault(lease => RestOf(lease) > TimeSpan.Zero) is { } first
            && first.Owner != step.Owner ? first : null;

        TimeSpan RestOf(LockLease lease) => LockRules.LifetimeOf(lease) - proposer.Leases.AgeOf(key, lease, now);
    }

    // The vote belongs to no phase, so only Observe sees it.
    private void Load(IActorContext context, StoreKey key) => context.Send(
        context.Self,
        new RegisterVoteRequest(key, VoteKind.Read, Ballot: 0, ulong.MaxValue, Value: null, Ticket: 0, context.Self, proposer.Ring!.Epoch));

    private void Wake(IActorContext context, StoreKey key, Func<RegisterRequest, bool> isDue)
    {
        Watched register = _registers[key];
        register.Waits.RemoveAll(wait =>
        {
            if (!isDue(wait.Call))
                return false;
            _bound.Leave();
            context.CancelTimer(wait.End);
            proposer.Propose(context, wait.Call);
            return true;
        });
        if (register.Waits.Count > 0)
            return;
        register.StopTimer(context);
        _registers.Remove(key);
    }

    private sealed class Watched
    {
        public List<(RegisterRequest Call, TimerId End)> Waits { get; } = [];

        /// <summary>Fires when the first of the leases ahead of the waits ends.</summary>
        public TimerId? Expiry { get; set; }

        public void StopTimer(IActorContext context)
        {
            if (Expiry is { } timer)
                context.CancelTimer(timer);
            Expiry = null;
        }
    }
}
