using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The other voters have answered the copy of a paged version.</summary>
internal sealed record BaseShared(SharedBases Bases, StoreKey Key, ulong Version, bool IsOnMajority) : Message;

/// <summary>Copies a paged version with plain writes to a majority of the voters, before an entry builds on it.</summary>
/// <remarks>
/// An entry has only the change of a paged value. Without the copy it could be committed, and never be applied:
/// 1. A hint brings a plain write to the leader alone.
/// 2. The leader commits a change of that version, and is lost.
/// 3. No other member has the base of the change, or can fetch it.
/// </remarks>
internal sealed class SharedBases
{
    // Beyond this number a version is copied again, which changes nothing.
    private const int KnownMax = 4096;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    // The version of each key that a majority has.
    private readonly Dictionary<StoreKey, ulong> _shared = [];

    // The keys whose copies run, or have failed since the last tick.
    private readonly HashSet<StoreKey> _copying = [];
    private readonly List<StoreKey> _failed = [];

    public bool Has(StoreKey key, KeyVersion version) => _shared.TryGetValue(key, out ulong hash) && hash == version.Hash;

    /// <param name="others">The replicas of the other reachable voters.</param>
    /// <param name="needed">So many of them make a majority with the leader.</param>
    public void Share(IActorContext context, StoreKey key, KeyVersion version, Address[] others, int needed)
    {
        if (_copying.Add(key))
            context.Spawn(ActorRole.Request, new Copy(new(this, key, version.Hash, IsOnMajority: false), version.Set, others, needed));
    }

    public void OnShared(BaseShared shared)
    {
        if (!shared.IsOnMajority)
        {
            _failed.Add(shared.Key);
            return;
        }

        if (_shared.Count >= KnownMax)
            _shared.Clear();
        _copying.Remove(shared.Key);
        _shared[shared.Key] = shared.Version;
    }

    public void OnTick()
    {
        _copying.ExceptWith(_failed);
        _failed.Clear();
    }

    // A replica fetches the pages that it lacks before it answers.
    private sealed class Copy(BaseShared failure, SiblingSet set, Address[] others, int needed) : Actor
    {
        private readonly HashSet<ulong> _merged = [];

        public override void Start(IActorContext context)
        {
            context.StartTimer(Patience, failure);
            ReadOnlyMemory<byte> head = SiblingSetCodec.Encode(set);
            for (int at = 0; at < others.Length; at++)
                context.Send(others[at], new ReplicaMergeRequest(failure.Key, head, (ulong)at, context.Self));
        }

        public override void Receive(IActorContext context, Message message)
        {
            if (message is ReplicaMergeResponse { Outcome: ReplicaOutcome.Done } done && done.Ticket < (ulong)others.Length)
                _merged.Add(done.Ticket);
            if (_merged.Count < needed && message is not BaseShared)
                return;
            context.Send(new Address(context.Self.Node, ActorRole.Groups, 0), failure with { IsOnMajority = _merged.Count >= needed });
            context.Stop();
        }
    }
}
