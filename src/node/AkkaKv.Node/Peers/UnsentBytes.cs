namespace AkkaKv.Node.Peers;

/// <summary>
/// The bytes that wait in the connections of one message class, to all peers together. A connection takes a message while it holds less
/// than is still free. So slow peers share the space equally, and leave one more share to the others.
/// </summary>
/// <remarks>Source: Choudhury and Hahne 1998, "Dynamic queue length thresholds for shared-memory packet switches".</remarks>
internal sealed class UnsentBytes
{
    /// <summary>The space in limits of one connection: two slow peers can each reach their own limit.</summary>
    private const int Shares = 3;

    private long _bytes;

    /// <param name="held">The unsent bytes of the connection.</param>
    /// <param name="heldMax">The limit of one connection. The last message may exceed it.</param>
    public bool Admits(long held, long heldMax) => held < Math.Min(heldMax, (Shares * heldMax) - Volatile.Read(ref _bytes));

    public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
}
