using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Loops;

/// <summary>The counters of one loop. Only the loop writes them; any thread may read them.</summary>
internal sealed class LoopCounters
{
    private static readonly int Kinds = Enum.GetValues<Counter>().Length;

    /// <summary>The counters of the loop's actors, by <see cref="Counter"/>.</summary>
    public readonly long[] OfActors = new long[Kinds];

    public long Handled;
    public long DroppedUnknownAddress;
    public long DroppedInboxFull;
}
