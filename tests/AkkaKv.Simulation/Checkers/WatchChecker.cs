using AkkaKv.Api;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>A write as the node of its client has ended it.</summary>
/// <param name="Number">Grows with each write of the cluster.</param>
internal sealed record WatchedWrite(int Number, SimNode Node, EntryKey Key, long EndedAt)
{
    public override string ToString() => $"write {Number} of {Key} through {Node.Id} at {EndedAt / 1e4:0.000} ms";
}

/// <summary>Compares the events of one watch with the writes that were acknowledged since its start or its last loss.</summary>
/// <remarks>A later loss would excuse most gaps, so an event that overtakes a write of its node already breaks the promise.</remarks>
internal sealed class WatchChecker(SimWorld world)
{
    public const string NoGap = "no watch has a silent gap";
    public const string InOrder = "a watch reports the writes of a node once and in order";

    private readonly List<WatchedWrite> _owed = [];
    private readonly int[] _lastByNode = new int[world.Nodes.Length];

    public bool IsComplete => _owed.Count == 0;

    public void Expect(WatchedWrite write) => _owed.Add(write);

    public void TakeEvent(WatchedWrite write)
    {
        if (write.Number <= _lastByNode[write.Node.Index])
            world.Fail(InOrder, $"{write} came after write {_lastByNode[write.Node.Index]}");
        _lastByNode[write.Node.Index] = write.Number;
        if (_owed.Find(one => one.Node == write.Node) is { } first && first.Number < write.Number)
            world.Fail(NoGap, $"{write} came without {first}");
        world.Counts.Add(RunCount.WatchedWrites, _owed.Remove(write) ? 1 : 0);
    }

    public void TakeLoss()
    {
        world.Counts.Add(RunCount.WatchLosses);
        _owed.Clear();
        Array.Clear(_lastByNode);
    }

    public void CheckComplete()
    {
        if (!IsComplete)
            world.Fail(NoGap, $"after healing, neither an event nor a loss has followed {_owed[0]}");
    }
}
