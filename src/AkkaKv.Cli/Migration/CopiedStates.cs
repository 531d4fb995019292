namespace AkkaKv.Cli.Migration;

/// <summary>The state in which the migration has last seen each key in the cluster. For any thread. See ADR 173.</summary>
/// <remarks>Invariant: a key is forgotten before the migration writes it. So any other state is the work of another program.</remarks>
internal sealed class CopiedStates
{
    private static readonly State Unknown = new(Fingerprint: 0, long.MinValue, HasExpiringParts: true);

    private readonly Lock _lock = new();
    private readonly Dictionary<ulong, State> _states = [];

    // In these databases, a key without a state is absent.
    private readonly HashSet<int> _complete = [];

    /// <summary>Each key of a database has been seen or written, or the database is empty.</summary>
    public void NoteComplete(int database)
    {
        lock (_lock)
            _complete.Add(database);
    }

    /// <param name="found">Null for an absent key.</param>
    public void Remember(RedisKey key, ValueDigest? found) =>
        Set(key, found is null ? null : new(FingerprintOf(found), found.FirstExpiry, found.FirstFieldExpiry < long.MaxValue));

    /// <summary>The key has had the commands of Redis. So until its first expiry, only another program can make it differ.</summary>
    public void ExpectEqual(RedisKey key, long firstExpiry) => Set(key, Unknown with { FirstExpiry = firstExpiry });

    public void Forget(RedisKey key) => Set(key, Unknown);

    public bool Knows(RedisKey key)
    {
        lock (_lock)
            return _states.TryGetValue(HashOf(key), out State state) && state.Fingerprint != 0;
    }

    /// <summary>For a key that differs from Redis: whether neither the migration nor an expiry has caused its state.</summary>
    /// <param name="isSoon">Whether the cluster may regard a time as past.</param>
    public bool HasChanged(RedisKey key, ValueDigest? found, Func<long?, bool> isSoon)
    {
        lock (_lock)
        {
            if (!_states.TryGetValue(HashOf(key), out State state))
                return found is not null && !isSoon(found.ExpiresAt) && _complete.Contains(key.Database);
            return found is null
                ? !isSoon(state.FirstExpiry)
                : FingerprintOf(found) != state.Fingerprint && !(state.HasExpiringParts && isSoon(state.FirstExpiry));
        }
    }

    private static ulong HashOf(RedisKey key) => ValueDigest.Add((ulong)key.Database, key.Name);

    // Never 0.
    private static int FingerprintOf(ValueDigest value) => HashCode.Combine(
        value.Type, (uint)value.Sum, (uint)(value.Sum >> 32), (uint)value.ExpiresAt, (uint)(value.ExpiresAt >> 32)) | 1;

    private void Set(RedisKey key, State? state)
    {
        lock (_lock)
        {
            if (state is { } known)
                _states[HashOf(key)] = known;
            else
                _states.Remove(HashOf(key));
        }
    }

    /// <param name="Fingerprint">0 matches no value.</param>
    /// <param name="HasExpiringParts">From its first expiry on, the key may have any value.</param>
    private readonly record struct State(int Fingerprint, long FirstExpiry, bool HasExpiringParts);
}
