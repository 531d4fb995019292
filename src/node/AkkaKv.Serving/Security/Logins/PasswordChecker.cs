using System.Net;
using System.Security.Cryptography;
using AkkaKv.Api.Spelling;
using AkkaKv.Security.Users;

namespace AkkaKv.Security.Logins;

/// <summary>
/// Checks passwords on one thread, and remembers the results. So a pool of connections costs one hash, and a client that repeats an
/// outdated password does not use up the attempts of its address.
/// </summary>
internal sealed class PasswordChecker(int iterations, TimeProvider clock)
{
    private const int WaitingMax = 64;
    private const int RememberedMax = 4096;

    private readonly Lock _gate = new();
    private readonly byte[] _key = RandomNumberGenerator.GetBytes(32);
    private readonly Dictionary<string, Task<PasswordHash?>> _results = new(StringComparer.Ordinal);
    private readonly AttemptLimiter _guesses = new(burst: 10, TimeSpan.FromSeconds(5), clock);
    private readonly AttemptLimiter _hashes = new(burst: 30, TimeSpan.FromSeconds(2), clock);
    private readonly TaskFactory _thread = new(new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler);
    private int _waiting;

    public Task<PasswordHash> HashAsync(string password) => _thread.StartNew(() => PasswordHash.Of(password, iterations));

    /// <summary>Begins a check, unless the source or the node is at a limit.</summary>
    /// <param name="user">Null for an unknown name.</param>
    /// <param name="match">The user's hash that matches, or null.</param>
    public bool TryCheck(string name, User? user, string password, IPAddress? source, out Task<PasswordHash?> match)
    {
        string attempt = $"{user?.Password?.Salt} {name.Length} {name} {password}";
        string digest = Convert.ToHexString(HMACSHA256.HashData(_key, StrictText.Encode(attempt)));
        (int ofSource, int ofUser) = (AttemptLimiter.BucketOf(source), AttemptLimiter.BucketOf(source, name));
        lock (_gate)
        {
            // This limit comes first, or a source could test any number of guesses against the remembered results.
            match = null!;
            if (!_guesses.TryTake(ofUser))
                return false;
            if (_results.TryGetValue(digest, out match!))
            {
                _guesses.Return(ofUser);
                return true;
            }

            if (Volatile.Read(ref _waiting) >= WaitingMax || !_hashes.TryTake(ofSource))
                return false;
            Interlocked.Increment(ref _waiting);
            MakeRoom();
            match = _results[digest] = _thread.StartNew(() => Check(user, password, ofSource, ofUser));
            return true;
        }
    }

    private PasswordHash? Check(User? user, string password, int ofSource, int ofUser)
    {
        Interlocked.Decrement(ref _waiting);
        PasswordHash? old = clock.GetUtcNow() < user?.OldPasswordEnd ? user.OldPassword : null;
        PasswordHash?[] hashes = [user?.Password ?? PasswordHash.Unmatchable(iterations), old];
        if (Array.Find(hashes, hash => hash?.Matches(password) == true) is not { } match)
            return null;
        _guesses.Return(ofUser);
        _hashes.Return(ofSource);
        return match;
    }

    // Failures go first, so that guesses do not push out the passwords in use.
    private void MakeRoom()
    {
        if (_results.Count < RememberedMax)
            return;
        foreach (var failed in _results.Where(static known => known.Value is { IsCompletedSuccessfully: true, Result: null }))
            _results.Remove(failed.Key);
        if (_results.Count >= RememberedMax)
            _results.Clear();
    }
}
