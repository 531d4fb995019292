using AkkaKv.Core.Buckets;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>An acknowledged addition of a number to a set.</summary>
/// <param name="HasQuorum">It used the bucket's W, and not a lower one.</param>
internal sealed record Addition(string Key, int Number, long Invoked, long Returned, bool HasQuorum);

/// <summary>Checks the reads of one bucket against its additions and its emptyings, by the true time that no node knows.</summary>
internal sealed class EmptyingChecker(SimWorld world, string bucket)
{
    public const string Gone = "nothing that was written before an emptying returns";
    public const string Kept = "no write that is acknowledged after an emptying is lost";

    private readonly List<(long Invoked, long Returned)> _emptyings = [];
    private bool _isAnyUnknown;
    private bool _coversAnyW;

    public string Bucket => bucket;

    public List<Addition> Additions { get; } = [];

    /// <param name="namesW">Its caller has stated that no client uses a lower W than the bucket's.</param>
    public void NoteEmptying(long invoked, BucketEditOutcome outcome, bool namesW)
    {
        _isAnyUnknown |= outcome == BucketEditOutcome.Unknown;
        if (outcome != BucketEditOutcome.Done)
            return;
        _coversAnyW = !namesW && (_emptyings.Count == 0 || _emptyings[^1].Returned < invoked);
        _emptyings.Add((invoked, world.Now));
        world.Counts.Add(RunCount.Emptyings);
    }

    public void CheckGone(long readInvoked, IReadOnlySet<int> found)
    {
        long emptied = _emptyings.Where(one => one.Returned < readInvoked).Select(static one => one.Invoked).DefaultIfEmpty().Max();
        if (Additions.Find(one => one.Returned < emptied && found.Contains(one.Number)) is { } old)
            world.Fail(Gone, $"a read of {bucket} at {readInvoked} found {old}, although an emptying began at {emptied}");
    }

    public void CheckKept(string key, IReadOnlySet<int> foundAtEnd)
    {
        long emptied = _isAnyUnknown || _emptyings.Count == 0 ? long.MaxValue : _emptyings[^1].Returned;
        List<Addition> later = Additions.FindAll(one => one.Key == key && (one.HasQuorum || _coversAnyW) && one.Invoked > emptied);
        if (later.Find(one => !foundAtEnd.Contains(one.Number)) is { } lost)
            world.Fail(Kept, $"{bucket} lacks {lost}, although its last emptying ended at {emptied}");
        world.Counts.Add(RunCount.WritesKeptAfterEmptying, later.Count);
    }
}
