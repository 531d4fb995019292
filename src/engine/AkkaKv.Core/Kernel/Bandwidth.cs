namespace AkkaKv.Core.Kernel;

/// <summary>Computes the pauses that keep a flow of bytes below a rate.</summary>
/// <param name="bytesPerSecondMax">0 for no limit.</param>
internal sealed class Bandwidth(long bytesPerSecondMax)
{
    private TimeSpan _freeAt;

    public void Add(TimeSpan now, long bytes)
    {
        if (bytesPerSecondMax > 0)
            _freeAt = (_freeAt > now ? _freeAt : now) + TimeSpan.FromSeconds((double)bytes / bytesPerSecondMax);
    }

    /// <summary>The time until more may be sent.</summary>
    public TimeSpan DelayAt(TimeSpan now) => _freeAt > now ? _freeAt - now : TimeSpan.Zero;
}
