using System.Globalization;

namespace AkkaKv.Extensions.Caching;

/// <summary>The metadata of a cached value. It is stored as the content type, so the value keeps its bytes. See ADR 68.</summary>
/// <param name="EndMillis">The absolute expiry in Unix milliseconds, or <see cref="Never"/>.</param>
/// <param name="SlidingMillis">The sliding expiry; 0 for none.</param>
internal sealed record CacheHeader(long EndMillis, long SlidingMillis)
{
    public const long Never = long.MaxValue;

    private const string MediaType = "application/vnd.akkakv.cache.v1";

    // A renewal adds this share of the sliding time, so that the reads in that time need no write.
    private const int SlackDivisor = 20;

    /// <summary>When the value expires unless it is renewed.</summary>
    public long ExpiresMillis { get; init; } = EndMillis;

    /// <summary>The number of other keys that hold the beginning of a large value.</summary>
    public int Parts { get; init; }

    /// <summary>Names those keys. Each write has a new id.</summary>
    public Guid PartsId { get; init; }

    /// <summary>Returns null for a value in another format.</summary>
    public static CacheHeader? Parse(string? contentType) =>
        contentType?.Split([';', '='], StringSplitOptions.TrimEntries)
            is [MediaType, "expires", var expires, "end", var end, "sliding", var sliding, "parts", var parts, "id", var id]
        && long.TryParse(expires, CultureInfo.InvariantCulture, out long expiresMillis)
        && long.TryParse(end, CultureInfo.InvariantCulture, out long endMillis)
        && long.TryParse(sliding, CultureInfo.InvariantCulture, out long slidingMillis)
        && int.TryParse(parts, CultureInfo.InvariantCulture, out int count)
        && Guid.TryParse(id, out Guid partsId)
            ? new CacheHeader(endMillis, slidingMillis) { ExpiresMillis = expiresMillis, Parts = count, PartsId = partsId }
            : null;

    public static long MillisOf(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    public bool NeedsRenewal(long nowMillis) => ExpiresMillis < Math.Min(EndMillis, nowMillis + SlidingMillis);

    public CacheHeader RenewedAt(long nowMillis) => SlidingMillis == 0
        ? this
        : this with { ExpiresMillis = Math.Min(EndMillis, nowMillis + SlidingMillis + (SlidingMillis / SlackDivisor)) };

    public string ToContentType() => string.Create(
        CultureInfo.InvariantCulture,
        $"{MediaType};expires={ExpiresMillis};end={EndMillis};sliding={SlidingMillis};parts={Parts};id={PartsId:N}");
}
