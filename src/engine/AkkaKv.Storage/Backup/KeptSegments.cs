using AkkaKv.Storage.Log;

namespace AkkaKv.Storage.Backup;

/// <summary>The segments that the followers of a store have yet to copy. Safe to use from any thread. See ADR 164.</summary>
/// <remarks>
/// The ordinary compaction avoids them, and a purge waits briefly. After that, or by a key rotation, a repair or a restart, one may be
/// replaced. Its follower then makes a new base.
/// </remarks>
public sealed class KeptSegments
{
    public const int FollowersMax = 8;

    private readonly Lock _gate = new();
    private readonly List<(string Follower, uint First, long RenewedAt)> _followers = [];
    private readonly LogEngine _engine;
    private readonly TimeProvider _time;

    internal KeptSegments(LogEngine engine, TimeProvider time) => (_engine, _time) = (engine, time);

    /// <summary>Long enough for the restart of a follower's machine.</summary>
    public static TimeSpan Lifetime { get; } = TimeSpan.FromMinutes(10);

    /// <summary>Keeps a segment and all later ones for <see cref="Lifetime"/>, in the place of those that the follower had named.</summary>
    /// <param name="first">Null for the same ones again. It is at most the active segment, where a new follower begins too.</param>
    /// <returns>False when the store has too many other followers.</returns>
    public bool TryKeep(string follower, uint? first)
    {
        lock (_gate)
        {
            RemoveExpired();
            int known = _followers.FindIndex(one => one.Follower == follower);
            if (known < 0 && _followers.Count == FollowersMax)
                return false;
            uint kept = Math.Min(first ?? (known < 0 ? uint.MaxValue : _followers[known].First), _engine.Floor.Segment);
            if (known >= 0)
                _followers.RemoveAt(known);
            _followers.Add((follower, kept, _time.GetTimestamp()));
            return true;
        }
    }

    /// <summary>The kept segments that are sealed.</summary>
    internal IReadOnlyList<LogFile> Files()
    {
        lock (_gate)
        {
            RemoveExpired();
            if (_followers.Count == 0)
                return [];
            uint first = _followers.Min(static one => one.First);
            return [.. _engine.Segments.Files.SkipLast(1).Where(file => file.Name.First >= first && !file.Name.IsCompacted)];
        }
    }

    private void RemoveExpired() => _followers.RemoveAll(one => _time.GetElapsedTime(one.RenewedAt) >= Lifetime);
}
