using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks the reads of one key of a cache against its writes, each of which stores a number of its own.</summary>
/// <remarks>A write with an unknown outcome may take effect at any later time, so its number is never outdated.</remarks>
internal sealed class EvictionChecker(SimWorld world, string key)
{
    public const string NoOlderValue = "an evicted key reads as absent, and never as an older value";

    private readonly List<(int Number, long Invoked, long Returned)> _acknowledged = [];
    private readonly List<(long Invoked, long Returned)> _misses = [];

    public void NoteWrite(int number, long invoked) => _acknowledged.Add((number, invoked, world.Now));

    /// <param name="found">The numbers of all siblings.</param>
    /// <param name="isLinearizable">No later read may find a value that this one has missed.</param>
    public void CheckRead(long invoked, int[] found, bool isLinearizable)
    {
        if (found is [] && isLinearizable)
            _misses.Add((invoked, world.Now));
        if (found is [] || !Array.TrueForAll(found, number => _acknowledged.Exists(write => write.Number == number)))
            return;
        long newest = _acknowledged.Where(write => found.Contains(write.Number)).Max(static write => write.Returned);
        if (_acknowledged.Find(write => write.Invoked > newest && write.Returned < invoked) is { Number: > 0 } later)
            world.Fail(NoOlderValue, $"a read of {key} at {invoked} found {string.Join(", ", found)}, although {later} has followed");
        else if (_misses.Find(miss => miss.Invoked > newest && miss.Returned < invoked) is { Returned: > 0 } miss)
            world.Fail(NoOlderValue, $"a read of {key} at {invoked} found {string.Join(", ", found)}, after the miss {miss}");
    }
}
