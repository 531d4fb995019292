namespace AkkaKv.Core.Replica;

/// <summary>The bounds in bytes that let every merged object be sent, stored and read.</summary>
/// <remarks>
/// A merge is never refused: the values in it were acknowledged. So the bound is on what is added: a replica refuses a client's write
/// if the concurrent values that this replica made would together exceed its share. Only the owners of a key make values, at most
/// <see cref="OwnersMax"/>. So the merge of all that they accept while none receives the others' values has at most that many shares.
/// </remarks>
public static class ObjectBounds
{
    /// <summary>As many owners as a preference list names.</summary>
    public const int OwnersMax = 15;

    // Fifteen of them fit a frame of 64 MiB.
    private const int ShareMin = 3 << 20;

    // Fifteen of them fit a record of 1 GiB.
    private const int DoubledShareMax = 64 << 20;

    /// <summary>The share of one replica: at least two of the largest values, so that a conflict between two writers is kept.</summary>
    /// <remarks>Above 32 MiB it has room for only one, so that a merged object still fits a record.</remarks>
    public static int ShareOf(int valueBytesMax) =>
        Math.Max(Math.Clamp(2 * valueBytesMax, ShareMin, DoubledShareMax), valueBytesMax + (valueBytesMax / 64));

    /// <summary>The largest object that merges can make, without the few bytes that describe each value.</summary>
    /// <remarks>With values of 128 MiB, it has the shares of seven owners.</remarks>
    public static int MergedOf(int valueBytesMax) => OwnersMax * Math.Min(ShareOf(valueBytesMax), DoubledShareMax);
}
