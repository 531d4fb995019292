using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;

namespace AkkaKv.Core.Origins;

/// <summary>Keeps the place of a blocked client at the leaders of its keys. After an error it keeps waiting, as for an element.</summary>
/// <param name="parts">Their steps are the commands for whose replies it waits.</param>
/// <param name="since">When the client was first blocked.</param>
/// <param name="answered">Is called whenever all leaders have answered.</param>
internal sealed class BlockedClient(GroupParts parts, TimeSpan since, Action<IActorContext> answered)
{
    private static readonly TimeSpan RenewalPeriod = RenewTask.Lease / 3;

    // By the position of the group: the term in which it was last told.
    private readonly ulong[] _terms = new ulong[parts.All.Count];
    private TimeSpan _renewAt;
    private int _open;

    /// <summary>Renews the waits that are due, and those whose leaders have changed.</summary>
    public void Announce(IActorContext context)
    {
        bool isDue = context.Now >= _renewAt;
        _renewAt = isDue ? context.Now + RenewalPeriod : _renewAt;
        for (int at = 0; at < _terms.Length; at++)
        {
            GroupPart part = parts.All[at];
            ulong term = parts.Calls.RouteOf(context, part.Group.Address).Term;
            if (part.Call is not null || (term == _terms[at] && !isDue))
                continue;
            var task = new BlockTask(parts.Id, [.. part.Steps], context.Now - since);
            (part.NeedsRelease, _terms[at], _open) = (true, term, _open + 1);
            var call = new LeaderCall(task, OnEnded) { BeginBy = context.Now + parts.Timeout };
            part.Call = parts.Calls.Begin(context, part.Group.Address, call);
        }
    }

    private void OnEnded(IActorContext context, LeaderCall call)
    {
        if (call.IsAbandoned)
            return;
        parts.Find(call.Route.Name)!.Call = null;
        if (--_open == 0)
            answered(context);
    }
}
