using System.Runtime.InteropServices;

namespace AkkaKv.Core.Hints;

/// <summary>The number of keys in the next batch to one target. It begins small, and follows the time that the batches take.</summary>
/// <remarks>
/// All partitions of all members begin to deliver within seconds of a return. With full batches, the requests of clients would wait
/// behind tens of thousands of hints at a node that has only just started.
/// </remarks>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct HintWindow(int Doublings)
{
    private const int KeysMin = 8;

    private static readonly TimeSpan Quick = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(500);

    public int Keys => KeysMin << Doublings;

    /// <param name="keys">Those of the batch. Only a full one shows that the target could take more.</param>
    public HintWindow After(int keys, TimeSpan taken) =>
        taken > Slow ? new(Math.Max(0, Doublings - 1)) : taken < Quick && keys == Keys ? new(Doublings + 1) : this;
}
