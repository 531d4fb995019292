using AkkaKv.Api;

namespace AkkaKv.Extensions.Tests.Released;

/// <summary>Copies arguments as a wrapper for the preview of December 2026 may: without the properties that were added later.</summary>
internal static class OlderRecords
{
    public static RequestOptions? Copy(RequestOptions? options) =>
        options is null ? null : new(options.N, options.R, options.W, options.Mode, options.Timeout);

    public static KeyQuery Copy(KeyQuery query) => new(query.Bucket) { Cursor = query.Cursor, Limit = query.Limit, Prefix = query.Prefix };

    public static StrongRequest Copy(StrongRequest request) => request with { Steps = [.. request.Steps.Select(Copy)] };

    private static StrongStep Copy(StrongStep step) => new(step.Kind, step.Key)
    {
        ContentType = step.ContentType, ExpiresAt = step.ExpiresAt, FencingToken = step.FencingToken, IfVersion = step.IfVersion,
        Lease = step.Lease, Owner = step.Owner, Value = step.Value, Waits = step.Waits,
    };
}
