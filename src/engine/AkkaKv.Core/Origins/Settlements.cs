using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;

namespace AkkaKv.Core.Origins;

/// <summary>The settlements that one origin runs.</summary>
internal sealed class Settlements(LeaderCalls calls)
{
    // The transactions that are settled for a leader, which repeats its notice meanwhile.
    private readonly HashSet<ulong> _abandoned = [];

    public int Count { get; private set; }

    /// <summary>A settlement by the transaction's own coordinator. The caller begins it.</summary>
    public Settlement Add(ulong transaction, LogAddress[] participants, Action<IActorContext, bool>? inquired = null)
    {
        Count++;
        return new Settlement(calls, transaction, participants) { Inquired = inquired, Ended = () => Count-- };
    }

    public void OnAbandoned(IActorContext context, PrepareAbandoned prepare)
    {
        ulong number = prepare.Transaction.Number;
        if (!_abandoned.Add(number))
            return;
        new Settlement(calls, number, prepare.Participants) { HasLostGroup = prepare.HasLostGroup, Ended = () => _abandoned.Remove(number) }
            .Inquire(context);
    }
}
