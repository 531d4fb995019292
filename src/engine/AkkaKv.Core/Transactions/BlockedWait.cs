using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Keeps the place of a blocked client at the primaries of its keys. After an error it keeps waiting, as for an element.</summary>
/// <param name="keys">One without commands is the target of a move.</param>
/// <param name="since">When the client was first blocked.</param>
internal sealed class BlockedWait(TransactionId id, TransactionAttempt attempt, KeyCalls calls, Participant[] keys, TimeSpan since)
{
    private readonly StoreKey[] _targets = [.. keys.Where(static one => one.Steps.Count == 0).Select(static one => one.Key)];
    private TimeSpan _renewAt;

    /// <summary>The position of the step whose key has woken the client; null while that waits.</summary>
    public int? Ready { get; set; }

    /// <param name="answered">Is called when all primaries have answered, unless one has woken the client.</param>
    public void Announce(IActorContext context, Action<IActorContext>? answered)
    {
        (_renewAt, int open) = (context.Now + KeyWaiters.RenewalPeriod, keys.Length - _targets.Length);
        foreach (Participant one in keys.Where(static one => one.Steps.Count > 0))
        {
            one.NeedsRelease = true;
            var wait = new TransactionOperation(TransactionVerb.Await, id)
            {
                Commands = one.Commands,
                Waited = context.Now - since,
                Keys = _targets,
                HasOtherKeys = keys.Length > 1,
            };
            calls.Send(context, KeyCall.Of(one.Key, wait, attempt.Options), (then, _) =>
            {
                if (--open == 0 && Ready is null)
                    answered?.Invoke(then);
            });
        }
    }

    public void OnTick(IActorContext context)
    {
        if (Ready is null && context.Now >= _renewAt)
            Announce(context, answered: null);
    }
}
