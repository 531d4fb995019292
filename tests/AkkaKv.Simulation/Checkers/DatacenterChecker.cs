using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Looks into the stores of a key's owners when a write is acknowledged, and when a tombstone is reaped.</summary>
/// <remarks>It needs members that stay. A node that is down, or a loss of data, counts in favour of the cluster.</remarks>
internal sealed class DatacenterChecker(SimWorld world) : IWorldObserver
{
    public const string Copies = "a strict write with local or each is on a majority of the owners in each of its datacenters";
    public const string Tombstones = "a tombstone stays while another datacenter holds a value that it has deleted";

    private readonly Dictionary<Address, IKeyRequest> _writes = [];

    // An owner has a logged write once it has stored its entry. These are the entries under way, and what the stored ones have seen.
    private readonly Dictionary<(Address, ulong), KeyWrite[]> _staged = [];
    private readonly Dictionary<(SimNode Owner, StoreKey Key), VersionVector> _logged = [];

    private bool HasLostData => world.Disks.Losses.Count > 0 || world.Nodes.Any(static node => node.IsRotten);

    public void RequestPosted(IKeyRequest request)
    {
        if (request is GatewayPutRequest { Options: { W: Quorums.Local or Quorums.Each, Mode: QuorumMode.Strict }, Put.ExpiresAt: null }
            or GatewayOperationRequest { Options: { W: Quorums.Each, Mode: QuorumMode.Strict }, Key.Bucket: OrderedCalls.Bucket })
            _writes[request.ReplyTo] = request;
    }

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        _staged.Remove((write.ReplyTo, write.Ticket));
        if (write.Space == StoreSpace.Entries && LogName.Of(write.Key).Index != LogName.HeadIndex)
            _staged[(write.ReplyTo, write.Ticket)] = EntryBody.Decode(LogCodec.DecodeEntry(write.Object)!.Entry.Body)?.Writes ?? [];
    }

    public void WriteAnswered(SimNode node, Address to, StoreWriteResponse answer)
    {
        foreach (KeyWrite write in _staged.Remove((to, answer.Ticket), out var writes) && answer.Outcome == StoreOutcome.Done ? writes : [])
        {
            if (ObjectHead.TryDecode(write.Object, out ObjectHead head))
                _logged[(node, write.Key)] = head.Seen.Join(_logged.GetValueOrDefault((node, write.Key), VersionVector.Empty));
        }
    }

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        WriteReceipt? receipt = (message as PutResponse)?.Result.ValueOrDefault ?? (message as GatewayOperationResponse)?.Receipt;
        if (receipt?.Tag is not { } tag || !_writes.Remove(to, out IKeyRequest? put) || HasLostData)
            return;
        (var key, Dot dot) = (StoreKey.Of(put.Key.Bucket, put.Key.Name.Span), ClientPool.ParseTag(tag));
        foreach (IGrouping<string?, SimNode> owners in world.OwnersOf(key).GroupBy(static owner => owner.Member.Datacenter))
        {
            int copies = owners.Count(owner => SetAt(owner, key) is not { } held || held.Seen.CounterOf(dot.Writer) >= dot.Counter
                || _logged.GetValueOrDefault((owner, key), VersionVector.Empty).Covers(dot));
            if ((put.Options.W == Quorums.Each || owners.Key == process.Node.Member.Datacenter) && 2 * copies <= owners.Count())
                world.Fail(Copies, $"{to.Node} acknowledged {dot} of {key} with {copies} of {owners.Count()} copies in {owners.Key}");
        }
    }

    public void RemovalStaged(SimNode node, NodeStore store, StoreRemoveRequest removal)
    {
        StoreKey key = removal.Key;
        if (removal.Space != StoreSpace.Objects || key.IsStrong || HasLostData || world.Ring.Buckets.IsRetired(key)
            || SetAt(node, key) is not { Values: [{ Content.IsTombstone: true }] } reaped)
            return;
        foreach (SimNode far in world.OwnersOf(key).Where(owner => owner.Member.Datacenter != node.Member.Datacenter))
        {
            if (SetAt(far, key) is { } held && reaped.Seen.Covers(held.Seen) && held.VisibleAt(ValueContent.LastMillis) > 0)
                world.Fail(Tombstones, $"{node.Id} reaps {key}, whose value {far.Id} still holds");
        }
    }

    private static SiblingSet? SetAt(SimNode node, StoreKey key) =>
        node.Life is { } life && SiblingSetCodec.TryDecode(life.Store.Look(key).Object, out SiblingSet set) ? set : null;
}
