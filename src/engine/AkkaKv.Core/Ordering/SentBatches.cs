using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Ordering;

/// <summary>The tickets of the accepts that one event loop has sent together, for their owners' <see cref="BatchVote"/>s.</summary>
internal sealed class SentBatches
{
    // A later vote is lost, and its accepts have been asked for again by then.
    private static readonly TimeSpan MemoryMin = TimeSpan.FromSeconds(2);

    private Dictionary<ulong, ulong[]> _recent = [];
    private Dictionary<ulong, ulong[]> _earlier = [];
    private TimeSpan _recentSince;

    public void Add(AcceptsRequest batch, TimeSpan now)
    {
        if (now - _recentSince > MemoryMin)
            (_recent, _earlier, _recentSince) = ([], _recent, now);
        if (batch.Accepts.Length > 1)
            _recent[batch.Ticket] = Array.ConvertAll(batch.Accepts, static accept => accept.Ticket);
    }

    /// <returns>Empty for an unknown batch.</returns>
    public ulong[] Take(ulong batch) => _recent.Remove(batch, out ulong[]? all) || _earlier.Remove(batch, out all) ? all : [];
}
