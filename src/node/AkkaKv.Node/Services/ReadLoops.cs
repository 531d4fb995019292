namespace AkkaKv.Node.Services;

/// <summary>Chooses the event loop that coordinates a read of several keys. Safe on any thread.</summary>
/// <remarks>
/// Such a read asks most loops of the owners, wherever it runs. The reads of one coordinator share those messages, so a further loop is
/// used only when the earlier ones have enough work.
/// </remarks>
internal sealed class ReadLoops(int loops)
{
    /// <summary>So many keys in flight fill a message.</summary>
    public const int KeysOfBusyLoop = 256;

    private readonly int[] _keys = new int[loops];

    /// <returns>The loop to pass to <see cref="Leave"/>.</returns>
    public int Enter(int keys)
    {
        int chosen = 0;
        for (int loop = 1; loop < _keys.Length && _keys[chosen] >= KeysOfBusyLoop; loop++)
            chosen = _keys[loop] < _keys[chosen] ? loop : chosen;
        Interlocked.Add(ref _keys[chosen], keys);
        return chosen;
    }

    public void Leave(int loop, int keys) => Interlocked.Add(ref _keys[loop], -keys);
}
