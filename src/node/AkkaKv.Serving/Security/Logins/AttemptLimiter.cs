using System.Net;

namespace AkkaKv.Security.Logins;

/// <summary>
/// A token bucket for each source address, in a table of fixed size. A source can empty only the few buckets that it hashes to.
/// </summary>
/// <param name="burst">The attempts that a quiet source may make at once.</param>
/// <param name="interval">The time in which it regains one attempt.</param>
public sealed class AttemptLimiter(int burst, TimeSpan interval, TimeProvider clock)
{
    private const int Buckets = 1 << 14;
    private const int BucketsPerSource = 64;

    private readonly Lock _gate = new();
    private readonly long _start = clock.GetTimestamp();
    private readonly Dictionary<int, TimeSpan> _fullAt = [];

    /// <summary>The bucket of a source, or of its attempts for one user. All addresses of an IPv6 /64 are one source.</summary>
    public static int BucketOf(IPAddress? address, string user = "")
    {
        byte[] bytes = (address is { IsIPv4MappedToIPv6: true } ? address.MapToIPv4() : address)?.GetAddressBytes() ?? [];
        var hash = new HashCode();
        hash.AddBytes(bytes.AsSpan(0, Math.Min(bytes.Length, 8)));
        hash.Add(StringComparer.Ordinal.GetHashCode(user) & (BucketsPerSource - 1));
        return hash.ToHashCode() & (Buckets - 1);
    }

    public bool TryTake(int bucket)
    {
        lock (_gate)
        {
            TimeSpan now = clock.GetElapsedTime(_start);
            TimeSpan fullAt = (_fullAt.TryGetValue(bucket, out TimeSpan known) && known > now ? known : now) + interval;
            if (fullAt - now > interval * burst)
                return false;
            _fullAt[bucket] = fullAt;
            return true;
        }
    }

    /// <summary>Returns an attempt that has succeeded.</summary>
    public void Return(int bucket)
    {
        lock (_gate)
            _fullAt[bucket] -= interval;
    }
}
