using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Upgrades;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Upgrades;

/// <summary>The owners that have stored a write before the stop.</summary>
internal enum Reach
{
    None,

    /// <summary>One owner. That is a majority only where it is the only one.</summary>
    One,

    /// <summary>A majority, or more.</summary>
    Majority,
}

/// <summary>A model of the objects that a release without logs has written, key by key. See docs/internals/storage-format.md.</summary>
/// <remarks>
/// Invariants: each write is a whole object with a later ballot, and a majority of its owners has promised the term of that ballot.
/// The model writes no pages.
/// </remarks>
/// <param name="behind">This member often misses a write, and has most of those that no other gets.</param>
internal sealed class EarlierCopies(SimWorld world, RandomSource random, SimNode behind)
{
    private readonly OrderedDictionary<StoreKey, SiblingSet> _newest = [];
    private readonly OrderedDictionary<(SimNode Owner, StoreKey Key), SiblingSet> _copies = [];

    // The term of all primaries and the round of all registers, and the last position in it.
    private ulong _term = (ulong)random.Between(1, 1000);
    private ulong _position;

    /// <summary>The last object that was made for each key.</summary>
    public IReadOnlyDictionary<StoreKey, SiblingSet> Newest => _newest;

    public long NowMillis => behind.ClusterNow.ToUnixTimeMilliseconds();

    public IEnumerable<(StoreKey Key, SiblingSet Set)> Of(SimNode owner) =>
        _copies.Where(copy => copy.Key.Owner == owner).Select(static copy => (copy.Key.Key, copy.Value));

    public void BeginTerm() => (_term, _position) = (_term + 1, 0);

    /// <summary>The basis of an intent that the key gets next: for a register its version, and else an empty vector.</summary>
    public byte[] BasisOf(StoreKey key) => key.IsStrong ? BitConverter.GetBytes(NextVersion()) : [0];

    /// <summary>Keeps the value of a key, and gives it an encoded intent or decision record.</summary>
    public void Mark(StoreKey key, ReadOnlyMemory<byte> intent, Reach reach)
    {
        var entry = new KeyEntry(Name: default, Version: 0, FencingToken: 0, new ValueContent(intent, null, NowMillis));
        Store(key, reach, key.IsStrong
            ? Register(key, (content, _) => content with { Keys = content.Keys.Insert(0, entry) })
            : WrittenBack(key).WithIntent(intent));
    }

    /// <summary>Runs the commands of an intent, and removes the stored one.</summary>
    public void Apply(StoreKey key, Intent intent, Reach reach)
    {
        var replay = new IntentReplay(key, intent, world.Ring.Buckets) { NextBallot = () => NextBallot(key) };
        Store(key, reach, key.IsStrong ? Register(key, replay.On) : Layers.Committed(replay.On(WrittenBack(key))));
    }

    private SiblingSet Register(StoreKey key, Func<RegisterContent, RegisterState, RegisterContent> change)
    {
        var state = RegisterState.Of(_newest.GetValueOrDefault(key, SiblingSet.Empty));
        if (state.Promised < _term)
            Store(key, Reach.Majority, (state with { Promised = _term }).ToSet());
        RegisterContent content = change(state.Decode()!, state);
        return new RegisterState(_term, NextVersion(), content.ToValue(NowMillis)) { Entries = content.Tree.Entries }.ToSet();
    }

    private SiblingSet WrittenBack(StoreKey key)
    {
        var tombstone = new ValueContent(default, null, NowMillis, IsTombstone: true) { Yields = true };
        return Layers.WrittenBack(_newest.GetValueOrDefault(key, SiblingSet.Empty), NextBallot(key), tombstone);
    }

    private ulong NextVersion() => RegisterState.StartOf(_term) + ++_position;

    private Dot NextBallot(StoreKey key)
    {
        StoreKey promise = RegisterState.TermKeyOf(world.Ring.PartitionOf(key), world.Shape.Partitions);
        if (RegisterState.Of(_newest.GetValueOrDefault(promise, SiblingSet.Empty)).Promised < _term)
            Store(promise, Reach.Majority, RegisterState.FloorOf(_term));
        return new Dot(OrderBallot.Writer, OrderBallot.StartOf(_term) + ++_position);
    }

    private void Store(StoreKey key, Reach reach, SiblingSet set)
    {
        bool aimsAtBehind = random.Chance(0.7);
        SimNode[] owners =
            [.. world.OwnersOf(key).OrderBy(owner => aimsAtBehind && owner == behind ? ulong.MaxValue : random.NextUInt64())];
        _newest[key] = set;
        foreach (SimNode owner in reach switch
        {
            Reach.None => [],
            Reach.One => owners[^1..],
            _ => owners[..random.Between((owners.Length / 2) + 1, owners.Length)],
        })
        {
            _copies[(owner, key)] = set;
        }
    }
}
