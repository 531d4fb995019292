using System.ComponentModel;

namespace AkkaKv.Ids;

/// <summary>Ids with the same distance from each to the next.</summary>
/// <param name="First">The smallest.</param>
/// <param name="Count">The number of ids.</param>
/// <param name="Step">From one to the next; at least 1.</param>
[EditorBrowsable(EditorBrowsableState.Never)] // Public only because types of the core have it in their signatures.
public readonly record struct IdRange(long First, int Count, long Step)
{
    public long Last => First + ((Count - 1) * Step);
}
