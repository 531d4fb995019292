using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.Workload;

/// <summary>A key of the workload.</summary>
/// <param name="Index">Its index in the list of keys.</param>
/// <param name="Replicas">The N of every request for it; where N varies, the largest.</param>
/// <param name="IsLoose">
/// Also gets last-write-wins writes and deletes without context, which replace values that their writer never read.
/// </param>
/// <param name="Varies">Each request has an N of its own, from 1 to <paramref name="Replicas"/>.</param>
internal sealed record WorkloadKey(int Index, EntryKey Entry, int Replicas, bool IsLoose, bool Varies)
{
    public StoreKey Store { get; } = StoreKey.Of(Entry.Bucket, Entry.Name.Span);

    public static WorkloadKey Named(int index, string name, int replicas, bool isLoose = false, bool varies = false) =>
        new(index, EntryKey.FromText("sim", name), replicas, isLoose, varies);
}
