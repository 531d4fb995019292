using AkkaKv.Core.Groups;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Leaders;

/// <summary>Brings the applied writes of one leader to the owners that only a bucket's larger N has, outside of the log.</summary>
/// <remarks>It begins with the tail of earlier terms, whose leaders may have ended before they applied it.</remarks>
internal sealed class FurtherOwners(Leaderships node, Group group, RaftLog log)
{
    // The keys of such buckets in the entries that are not applied yet.
    private readonly Queue<(long Index, StoreKey Key)> _unapplied = new();
    private readonly int _largestN = node.Gateway.Buckets.Values.Max(static bucket => bucket.N) ?? 0;

    // The last entry that was searched for such keys.
    private long _searched = log.Applied.Last.Index;

    /// <summary>Follows each proposal before that is applied, and each rise of the applied index.</summary>
    public void Follow(IActorContext context)
    {
        if (_largestN <= group.Voters)
            return;
        for (_searched = Math.Max(_searched, log.Applied.Last.Index); _searched < log.Last.Index; _searched++)
        {
            LogEntry entry = log.At(_searched + 1);
            foreach (KeyWrite write in entry.HasBody ? EntryBody.Of(entry)!.Writes : [])
            {
                if (NOf(write.Key) > group.Voters)
                    _unapplied.Enqueue((entry.Id.Index, write.Key));
            }
        }

        HashSet<StoreKey>? sent = null;
        while (_unapplied.TryPeek(out (long Index, StoreKey Key) oldest) && oldest.Index <= log.Applied.Last.Index)
        {
            if ((sent ??= []).Add(_unapplied.Dequeue().Key))
                Send(context, oldest.Key);
        }
    }

    private int NOf(StoreKey key) => key.IsStrong ? 0 : node.Gateway.Buckets.GetValueOrDefault(key.Bucket)?.N ?? 0;

    private void Send(IActorContext context, StoreKey key)
    {
        var owners = JointOwners.Of(node.Ring, node.Ring.PartitionOf(key), NOf(key));
        for (int rank = 0; rank < owners.Count; rank++)
        {
            if (group.RankOf(owners[rank]) < 0)
                context.Spawn(ActorRole.Request, new Copy(node, key, owners[rank], NOf(key)));
        }
    }

    // Anti-entropy does not cover the owner, so that gets a hint unless it confirms its copy.
    // The key's replica may be on another event loop, whose inbox can drop a message. So each stage has a timer.
    private sealed class Copy(Leaderships node, StoreKey key, NodeId owner, int n) : Actor
    {
        private const ulong HintTicket = 1;

        private static readonly TimeSpan BusyPause = TimeSpan.FromMilliseconds(100);

        // From the leader's own replica; empty until that has answered.
        private ReadOnlyMemory<byte> _object;
        private TimerId _timer;

        public override void Start(IActorContext context) =>
            Ask(context, AddressOf(context.Self.Node, ActorRole.Replica), new ReplicaReadRequest(key, Ticket: 0, context.Self));

        public override void Receive(IActorContext context, Message message)
        {
            switch (message)
            {
                case ReplicaReadResponse when !_object.IsEmpty: break; // That of a repeated read.
                case ReplicaReadResponse { Outcome: ReplicaOutcome.Busy }: Wait(context, BusyPause); break;
                case ReplicaReadResponse { Outcome: ReplicaOutcome.Done, Object.IsEmpty: false } read: Merge(context, read.Object); break;
                case ReplicaReadResponse or ReplicaMergeResponse { Outcome: ReplicaOutcome.Done }: context.Stop(); break;
                case ReplicaMergeResponse { Ticket: HintTicket }: context.Stop(); break;
                case Overdue when _object.IsEmpty: Start(context); break;
                case ReplicaMergeResponse or Overdue: LeaveHint(context); break;
                default: break; // Reply to a different request; ignore.
            }
        }

        private void Merge(IActorContext context, ReadOnlyMemory<byte> applied)
        {
            _object = applied;
            if (node.Reachable.Contains(owner))
                Ask(context, AddressOf(owner, ActorRole.Replica), new ReplicaMergeRequest(key, applied, 0, context.Self, node.Ring.Epoch));
            else
                LeaveHint(context);
        }

        private void LeaveHint(IActorContext context)
        {
            var hint = new HintStoreRequest(owner, key, _object, HintTicket, context.Self);
            Ask(context, AddressOf(context.Self.Node, ActorRole.Hints), hint.Under(node.Ring, n));
        }

        private void Ask(IActorContext context, Address to, Message request)
        {
            context.Send(to, request);
            Wait(context, node.Gateway.Timeout);
        }

        private void Wait(IActorContext context, TimeSpan time)
        {
            context.CancelTimer(_timer);
            _timer = context.StartTimer(time, new Overdue());
        }

        private Address AddressOf(NodeId at, ActorRole role) => new(at, role, (ulong)node.Ring.PartitionOf(key));

        private sealed record Overdue : Message;
    }
}
