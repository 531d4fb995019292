using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Repair soon hides a vote without a copy, so each vote of a batch is checked when it is sent.</summary>
internal sealed class AcceptChecker(SimWorld world) : IWorldObserver
{
    public const string Promise = "an owner votes for an accept of a batch only after its store has confirmed it";

    private readonly Dictionary<ulong, Copy> _asked = [];
    private readonly Dictionary<(Address, ulong), Copy> _staged = [];
    private readonly Dictionary<ulong, ulong[]> _batches = [];
    private readonly HashSet<Copy> _confirmed = [];

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        foreach (Accept accept in (message as AcceptsRequest)?.Accepts ?? [])
            _asked[accept.Ticket] = new Copy(to.Node, accept.Key, StableHash.Of(accept.Object.Span));
        if (message is AcceptsRequest batch && from.Node != to.Node)
            _batches[batch.Ticket] = Array.ConvertAll(batch.Accepts, static accept => accept.Ticket);
        foreach (ulong ticket in (message as AcceptsResponse)?.Tickets.SelectMany(vote => _batches.GetValueOrDefault(vote, [vote])) ?? [])
        {
            if (_asked.TryGetValue(ticket, out Copy copy) && !_confirmed.Contains(copy))
                world.Fail(Promise, $"{from.Node} votes for {ticket:x} of {copy.Key}");
        }
    }

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        if (_asked.Count > 0 && write.Space == StoreSpace.Objects)
            _staged[(write.ReplyTo, write.Ticket)] = new Copy(node.Id, write.Key, StableHash.Of(write.Object.Span));
    }

    public void WriteAnswered(SimNode node, Address to, StoreWriteResponse answer)
    {
        if (_staged.Remove((to, answer.Ticket), out Copy copy) && answer.Outcome == StoreOutcome.Done)
            _confirmed.Add(copy);
    }

    private readonly record struct Copy(NodeId Owner, StoreKey Key, ulong ObjectHash);
}
