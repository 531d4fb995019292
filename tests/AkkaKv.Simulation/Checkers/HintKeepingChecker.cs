using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 1, where it depends on fallbacks: when a node acknowledges a hint, the write is in its store, or the owner
/// has it already. Checked directly, because the loss shows only when the other copies are lost as well.
/// </summary>
internal sealed class HintKeepingChecker(SimWorld world) : IWorldObserver
{
    public const string Promise = "a hint that a node acknowledged is kept";

    private readonly Dictionary<(NodeId Holder, Address ReplyTo, ulong Ticket), List<HintStoreRequest>> _asked = [];

    // A slow disk can delay an acknowledgement until the owner has got the write, and has lost it to the emptying of its bucket.
    private readonly HashSet<HintStoreRequest> _delivered = new(ReferenceEqualityComparer.Instance);

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (message is HintStoreRequest store)
        {
            var question = (to.Node, store.ReplyTo, store.Ticket);
            if (!_asked.TryGetValue(question, out List<HintStoreRequest>? earlier))
                _asked.Add(question, earlier = []);
            earlier.Add(store);
        }
        else if (to.Role == ActorRole.Hints && message is ReplicaMergeResponse { Outcome: ReplicaOutcome.Done })
        {
            _delivered.UnionWith(_asked.Where(one => one.Key.Holder == to.Node).SelectMany(static one => one.Value).Where(hint =>
                hint.Target == from.Node && !_delivered.Contains(hint)
                && ObjectBundle.TryDecode(hint.Object, out ObjectBundle set) && IsDelivered(hint, set)));
        }

        if (from.Role == ActorRole.Hints && message is ReplicaMergeResponse { Outcome: ReplicaOutcome.Done } done
            && _asked.TryGetValue((from.Node, to, done.Ticket), out List<HintStoreRequest>? asked))
        {
            // Several requests have the same ticket, and the response does not say which one it answers.
            if (asked.Count == 1)
                Check(world.NodeOf(from.Node), asked[0]);
        }
    }

    // In a long run the hint may have expired in the meantime.
    private void Check(SimNode holder, HintStoreRequest hint)
    {
        if (!world.Excuses.Checks("acknowledged hints", world.Shape.IsLong ? "they may expire in a long run" : null)
            || !ObjectBundle.TryDecode(hint.Object, out ObjectBundle set))
            return;

        // The emptying of its bucket deletes a write wherever it is.
        bool isEmptied = world.Ring.Buckets.IsRetired(hint.Key) && (hint.IsHandedOver || _delivered.Contains(hint));
        if (isEmptied || IsKept(holder, hint, set) || IsDelivered(hint, set))
            return;
        world.Fail(Promise, $"{holder.Id} acknowledged a hint with {set.Set} of {hint.Key} for {hint.Target}, but does not hold it");
    }

    private static bool IsKept(SimNode holder, HintStoreRequest hint, ObjectBundle set)
    {
        StoreReadResponse found = holder.Life!.Store.Look(hint.Key, StoreSpace.Hints);
        return HintCodec.TryDecode(found.Object, out HintRecord record) && record.IsFor(hint.Target) && record.Bundle.Includes(set);
    }

    private bool IsDelivered(HintStoreRequest hint, ObjectBundle set)
    {
        if (world.NodeOf(hint.Target).Life is not { } target)
            return true;
        return target.Store.WholeSetOf(hint.Key) is { } held && held.Includes(set.Set)
            && set.Paged.All(head => held.Seen.Covers(head.Seen));
    }
}
