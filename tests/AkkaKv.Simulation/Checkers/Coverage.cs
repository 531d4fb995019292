using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Which writes a write replaces, derived from the results that clients received: explicit sets of operations, where
/// the product has version vectors. The two are checked against each other.
/// </summary>
/// <remarks>
/// A write with the context of a read replaces what that read returned, and what those writes replaced. The context also
/// covers the tombstones and expired values that the replicas reported. (A dot that the context covers is not enough: a
/// delete whose write failed has a dot too, and never happened.) Any write replaces the tombstones and the expired values
/// that its replica held. For a write that replaces more than its client read (last write wins, a write that
/// replaces older ones, delete without context) only the set of its replica is known.
/// </remarks>
internal sealed class Coverage
{
    private static readonly HashSet<int> Nothing = [];

    private readonly DotChecker _checker;
    private readonly History _history;
    private readonly Dictionary<int, IReadOnlySet<int>> _covers = [];
    private readonly Dictionary<int, IReadOnlySet<int>> _seen = [];
    private readonly List<(Dot Dot, int Operation)>[] _dots;
    private readonly Dictionary<int, (Dot Dot, MadeDot Made)> _made = [];
    private readonly ContextSeal _seal = new(SimWorld.Secret.Span);

    public Coverage(DotChecker checker, int keys, History history)
    {
        _checker = checker;
        _history = history;
        _dots = [.. Enumerable.Range(0, keys).Select(static _ => new List<(Dot, int)>())];
        foreach ((Dot dot, MadeDot made) in checker.All)
        {
            if (history.Find(made.Operation) is not { } write)
                continue;
            _dots[write.Key.Index].Add((dot, made.Operation));
            _made[made.Operation] = (dot, made);
        }
    }

    /// <summary>All writes that this one replaces, without itself.</summary>
    public IReadOnlySet<int> Of(int write)
    {
        if (_covers.TryGetValue(write, out IReadOnlySet<int>? known))
            return known;
        Operation? operation = _history.Find(write);
        if (operation is null)
            return Nothing;
        IReadOnlySet<int> covers = operation.IsLoose ? SeenByReplica(operation) : SeenByClient(operation.Source);
        if (covers.Contains(write))
            covers = covers.Where(other => other != write).ToHashSet();

        // Known before the rest is added: writes of a faulty protocol may replace each other.
        _covers.Add(write, covers);
        if (!operation.IsLoose && HiddenReplacedBy(operation, covers) is { Count: > 0 } hidden)
            _covers[write] = covers = covers.Union(hidden).ToHashSet();
        return covers;
    }

    public bool Covers(int newer, int older) => Of(newer).Contains(older);

    public bool AnyCovers(IEnumerable<int> newer, int older) => newer.Any(one => Covers(one, older));

    /// <summary>The writes that a client knows to be replaced by a write with the context of this operation.</summary>
    public IReadOnlySet<int> SeenByClient(Operation? source)
    {
        if (source is null)
            return Nothing;
        if (_seen.TryGetValue(source.Number, out IReadOnlySet<int>? known))
            return known;
        HashSet<int> seen = WorkOutSeen(source);
        _seen.Add(source.Number, seen);
        return seen;
    }

    /// <summary>
    /// The writes that a read's context covers although the read does not return them: deletes and expired values.
    /// Unordered.
    /// </summary>
    public IReadOnlyList<int> HiddenFrom(Operation read)
    {
        IReadOnlySet<Dot> told = _checker.HiddenFor(read.Number);
        if (told.Count == 0 || !_seal.TryOpen(read.Key.Store, read.Context, out VersionVector vector, out _))
            return [];
        var hidden = new List<int>();
        foreach (Dot dot in told)
        {
            if (vector.Covers(dot) && _checker.OperationOf(dot) is > 0 and int write)
                hidden.Add(write);
        }

        return hidden;
    }

    private HashSet<int> WorkOutSeen(Operation source)
    {
        var seen = new HashSet<int>();
        if (source.IsWrite)
        {
            Add(seen, source.Number);
            return seen;
        }

        foreach (int shown in source.Shown)
            Add(seen, shown);
        foreach (int hidden in HiddenFrom(source))
            Add(seen, hidden);
        return seen;
    }

    // The deletes and expired values that the replica held when it made the write, with what those had replaced, as far as the
    // replica knew of it.
    private HashSet<int> HiddenReplacedBy(Operation write, IReadOnlySet<int> known)
    {
        var hidden = new HashSet<int>();
        if (!_made.TryGetValue(write.Number, out (Dot Dot, MadeDot Made) own))
            return hidden;
        foreach ((Dot dot, int older) in _dots[write.Key.Index])
        {
            if (older == write.Number || known.Contains(older) || !own.Made.Replaced(dot) || !IsHidden(older, own.Made.AtMillis))
                continue;
            hidden.Add(older);
            hidden.UnionWith(Of(older).Where(
                other => _made.TryGetValue(other, out (Dot Dot, MadeDot Made) made) && own.Made.Replaced(made.Dot)));
        }

        hidden.Remove(write.Number);
        return hidden;
    }

    private bool IsHidden(int operation, long atMillis) =>
        _history.Find(operation) is { Outcome: not OperationOutcome.NotAttempted } write
        && (write.Kind == OperationKind.Delete || (write.ExpiresAtMillis != 0 && write.ExpiresAtMillis <= atMillis));

    private HashSet<int> SeenByReplica(Operation write) =>
        _made.TryGetValue(write.Number, out (Dot Dot, MadeDot Made) own)
            ? [.. _dots[write.Key.Index].Where(one => own.Made.Replaced(one.Dot)).Select(static one => one.Operation)]
            : [];

    private void Add(HashSet<int> seen, int write)
    {
        if (write == 0 || !seen.Add(write))
            return;
        seen.UnionWith(Of(write));
    }
}
