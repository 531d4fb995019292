using System.Threading.RateLimiting;

namespace AkkaKv.Extensions.RateLimiting;

internal sealed class WindowLease(bool isAcquired, TimeSpan? retryAfter) : RateLimitLease
{
    public static WindowLease Granted { get; } = new(isAcquired: true, retryAfter: null);

    public static WindowLease NotAsked { get; } = new(isAcquired: false, retryAfter: null);

    public override bool IsAcquired => isAcquired;

    public override IEnumerable<string> MetadataNames => retryAfter is null ? [] : [MetadataName.RetryAfter.Name];

    public override bool TryGetMetadata(string metadataName, out object? metadata)
    {
        metadata = metadataName == MetadataName.RetryAfter.Name ? retryAfter : null;
        return metadata is not null;
    }
}
