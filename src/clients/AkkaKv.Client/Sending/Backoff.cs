namespace AkkaKv.Client.Sending;

/// <summary>
/// The pauses between attempts. They double up to the longest one. Each is random between half and all of its length, so that
/// clients that failed at the same time do not retry at the same time.
/// </summary>
internal sealed class Backoff(TimeSpan min, TimeSpan max, Random random)
{
    private readonly Lock _lock = new();

    /// <summary>The pause before retry number <paramref name="retry"/> (from 1); at least the pause that the server requested.</summary>
    public TimeSpan Pause(int retry, TimeSpan? asked)
    {
        double ceiling = Math.Min(max.TotalMilliseconds, min.TotalMilliseconds * Math.Pow(2, Math.Min(retry - 1, 20)));
        double share;
        lock (_lock)
            share = random.NextDouble();
        var pause = TimeSpan.FromMilliseconds(ceiling * (0.5 + (share / 2)));
        return asked is { } least && least > pause ? least : pause;
    }
}
