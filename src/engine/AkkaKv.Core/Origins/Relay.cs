using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;

namespace AkkaKv.Core.Origins;

/// <summary>Passes messages between an origin and a leader whose own link is cut.</summary>
/// <remarks>It takes a request only for a leader that this node's member knows and reaches. So no request passes a second relay.</remarks>
internal sealed class Relay(OriginView view, RequestSender sender)
{
    // The newest process of each origin that has used this relay.
    private readonly List<(ulong Id, Address Address)> _origins = [];

    // The coordinators of blocked clients, by transaction. Each lease, the older generation goes. A wait is renewed sooner.
    private Dictionary<ulong, Address> _blocked = [];
    private Dictionary<ulong, Address> _olderBlocked = [];
    private TimeSpan _generationEnd;

    public void OnRequests(IActorContext context, LeaderRequests all)
    {
        foreach (LeaderRequest request in all.Requests)
        {
            if (sender.MemberOf(context, request.Log) is { LeaderRank: { } rank, Group: var group } member && member.Term == request.Term
                && view.Reachability.IsReachable(group.Members[rank]))
            {
                Remember(RequestSender.ProcessOf(request.Id.Origin), all.ReplyTo);

                // The leader takes the sender for the witness.
                sender.Add(context, group.Members[rank], request with { Task = TaskOf(context, request.Task), IsWitness = false });
                continue;
            }

            var refusal = new LeaderResponse(request.Id.Number, LeaderOutcome.NotLeader, request.Term);
            context.Send(all.ReplyTo, new LeaderResponses(request.Id.Origin, [refusal]));
        }
    }

    /// <summary>Drops responses to an earlier process.</summary>
    public void OnResponses(IActorContext context, LeaderResponses all)
    {
        foreach ((ulong id, Address origin) in _origins)
        {
            if (id == RequestSender.ProcessOf(all.Origin))
                context.Send(origin, all);
        }
    }

    /// <returns>False when no wait of the transaction has passed this relay.</returns>
    public bool TryPassOn(IActorContext context, ClientWoken woken)
    {
        if (!_blocked.Remove(woken.Transaction, out Address coordinator) && !_olderBlocked.Remove(woken.Transaction, out coordinator))
            return false;
        context.Send(coordinator, woken);
        return true;
    }

    private void Remember(ulong id, Address origin)
    {
        if (_origins.Contains((id, origin)))
            return;
        _origins.RemoveAll(one => one.Address == origin || !view.Reachability.IsReachable(one.Address.Node));
        _origins.Add((id, origin));
    }

    // A leader wakes a client at the address in its transaction's id, and ends the holds if it does not reach that node.
    private LeaderTask TaskOf(IActorContext context, LeaderTask task)
    {
        if (task is TransactionTask holding)
            return holding with { Transaction = holding.Transaction with { Coordinator = context.Self } };
        if (task is not BlockTask block)
            return task;
        if (context.Now >= _generationEnd)
            (_olderBlocked, _blocked, _generationEnd) = (_blocked, [], context.Now + RenewTask.Lease);
        _blocked[block.Transaction.Number] = block.Transaction.Coordinator;
        return block with { Transaction = block.Transaction with { Coordinator = context.Self } };
    }
}
