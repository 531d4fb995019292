using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Leaders;

/// <summary>The keys of a group during one term: their newest versions, their holds, and the clients that are blocked on them.</summary>
internal sealed class GroupKeys
{
    // A write waits for lagging evictions for half of its time, and never longer than this.
    private static readonly TimeSpan SlowedMax = TimeSpan.FromSeconds(1);

    private readonly Leaderships _node;
    private readonly Group _group;

    public GroupKeys(Leaderships node, Group group, RaftLog log, ulong term, NodeId self)
    {
        (_node, _group, Stored) = (node, group, new StoredKeys(node.Replica.Pages, self));
        State = new NewestState(log, term, Stored);
        Runner = new KeyRunner(node, State);
        Blocked = new BlockedClients(this, group.Name, term);
        Registers = new RegisterRuns(node, this);
        Holds = new HeldKeys(Blocked, Registers);
        Parked = new ParkedRequests(Holds);
        Ranges = new HeldRanges(Holds, Parked, State, log);
        Clock = new GroupClock(this, group, node);
    }

    /// <summary>Ends the next entry before the end of the pass.</summary>
    public required Action<IActorContext> ProposeEntry { private get; init; }

    public StoredKeys Stored { get; }

    public NewestState State { get; }

    public KeyRunner Runner { get; }

    public HeldKeys Holds { get; }

    public BlockedClients Blocked { get; }

    public SharedBases Bases { get; } = new();

    public RegisterRuns Registers { get; }

    public ParkedRequests Parked { get; }

    public HeldRanges Ranges { get; }

    public GroupClock Clock { get; }

    /// <inheritdoc cref="Gateway.GatewayOptions.PartWritesMax"/>
    public int PartWritesMax => _node.Gateway.PartWritesMax;

    /// <summary>True if the request asks for it, and in the buckets whose plain writes are usual and do not tell the log.</summary>
    public static bool NeedsMajority(OpenRequest? request, StoreKey key) =>
        !key.IsStrong && (request?.Request.R > 0 || !RedisDatabases.TakesCommands(key.BucketBytes));

    /// <summary>The key in the present generation of its bucket.</summary>
    public StoreKey Current(StoreKey key) => _node.Ring.Buckets.Current(key);

    public bool Has(StoreKey key) => !key.IsDecision && HasPartitionOf(key);

    public bool HasPartitionOf(StoreKey key) => _group.Partitions.AsSpan().BinarySearch(_node.Ring.PartitionOf(key)) >= 0;

    /// <summary>Begins or checks the reads of majorities that some steps need.</summary>
    /// <returns>False while the request must wait for them.</returns>
    public bool HasReadMajorities(IActorContext context, OpenRequest request, LogStep[] steps)
    {
        if (request.OpenReads is { } open)
            return open == 0;
        HashSet<StoreKey>? asked = null;
        foreach (LogStep step in steps)
        {
            if (_group.Voters > 1 && NeedsMajority(request, step.Key) && Current(step.Key) is var key && (asked ??= []).Add(key))
                ReadMajority(context, request, key);
        }

        return request.OpenReads is null;
    }

    /// <summary>The newest version of a key for a request, or null while that must wait.</summary>
    public KeyVersion? Find(IActorContext context, OpenRequest? request, StoreKey key, bool overwrites)
    {
        KeyVersion? version = FindWithIntent(context, request, key, overwrites);
        if (version is not { Index: 0 } || IntentRuns.IntentOf(key, version).IsEmpty)
            return version;
        request?.Obstacle = TransactionErrors.Unsettled;
        context.Send(new Address(context.Self.Node, ActorRole.Origin, 0), new IntentDue(key) { IsAwaited = true });
        return null;
    }

    /// <summary>The same, also while the key has the intent of an earlier release.</summary>
    public KeyVersion? FindWithIntent(IActorContext context, OpenRequest? request, StoreKey key, bool overwrites)
    {
        KeyVersion? version = State.Find(context, key, overwrites, seesPlainWrites: request?.OpenReads is not null);
        if (version is null && Stored.IsDamaged(key))
            request?.Obstacle = ReplicaErrors.Damaged(context.Self.Node.Name);
        if (version is not { IsPaged: true } || _group.Voters == 1 || !State.IsUnlogged(key, version) || Bases.Has(key, version))
            return version;
        Bases.Share(context, key, version, OtherReplicasOf(context, key), needed: _group.Majority - 1);
        return null;
    }

    /// <summary>True while a write that adds data should give the evictions time.</summary>
    /// <param name="request">Null for a task that cannot wait. It then comes again as a request.</param>
    public bool IsSlowed(IActorContext context, OpenRequest? request, StoreKey key) => (State.Full.AreFilling || context.Store.Slows(key))
        && (request is null || (context.Now - request.ArrivedAt is var waited && waited < SlowedMax
            && waited < request.Request.TimeLeft / 2));

    /// <summary>Puts the version that a request leaves into the next entry, if it is new or only this owner may have it.</summary>
    public void Publish(IActorContext context, StoreKey key, KeyVersion before, KeyVersion after, long bytes)
    {
        if (after == before && !State.IsUnlogged(key, before))
            return;
        State.Write(key, before, after, after == before ? before.Bytes : bytes);
        Stored.Forget(key);
        Blocked.OnChanged(key);
        if (key.IsStrong)
            Registers.OnWritten(context, key, before, after);
    }

    /// <summary>Puts writes into several entries, which take effect together.</summary>
    public void PublishInParts(IActorContext context, KeyWrite[] writes)
    {
        // The replies of earlier requests wait for the next index, which will be that of a part.
        ProposeEntry(context);
        State.WriteInParts(writes, PartWritesMax);
    }

    public Address ReplicaOf(IActorContext context, StoreKey key) =>
        new(context.Self.Node, ActorRole.Replica, (ulong)_node.Ring.PartitionOf(key));

    /// <inheritdoc cref="ParkedRequests.Wake"/>
    public void OnLockChanged(StoreKey key) => Parked.Wake(key);

    private void ReadMajority(IActorContext context, OpenRequest request, StoreKey key)
    {
        request.OpenReads = request.OpenReads.GetValueOrDefault() + 1;
        Address[] others = OtherReplicasOf(context, key);
        int needed = Math.Max(_group.Majority, Math.Min(request.Request.R, 1 + others.Length));
        context.Spawn(ActorRole.Request, new MajorityRead(key, ReplicaOf(context, key), others, needed, request));
    }

    private Address[] OtherReplicasOf(IActorContext context, StoreKey key)
    {
        Address own = ReplicaOf(context, key);
        return [.. _group.Address.Voters.Where(voter => voter != own.Node && _node.Reachable.Contains(voter))
            .Select(voter => own with { Node = voter })];
    }
}
