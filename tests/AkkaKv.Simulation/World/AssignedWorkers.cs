namespace AkkaKv.Simulation.World;

/// <summary>
/// The worker numbers that operators give by hand. As careful people do: a data directory that was never seen gets a number
/// that no other has had.
/// </summary>
internal sealed class AssignedWorkers
{
    private readonly Dictionary<ulong, int> _assigned = [];

    /// <summary>The number of a directory; the next free one for a new directory.</summary>
    public int Assign(ulong storeId)
    {
        if (!_assigned.TryGetValue(storeId, out int worker))
            _assigned.Add(storeId, worker = _assigned.Count);
        return worker;
    }

    public bool IsAssigned(ulong storeId, int worker) => _assigned.TryGetValue(storeId, out int assigned) && assigned == worker;
}
