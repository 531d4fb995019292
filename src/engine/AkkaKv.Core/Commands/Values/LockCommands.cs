using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>What the scripts of lock clients do. The arguments are a key, the holder's value, and milliseconds.</summary>
/// <remarks>No node sends these commands any more, but the stored intent of an earlier release may have one.</remarks>
internal static class LockCommands
{
    private const string Acquire = "kv.acquire";
    private const string Release = "kv.release";
    private const string Renew = "kv.renew";

    /// <summary>A further argument of 0 adds the time to what is left.</summary>
    private const string Extend = "kv.extend";

    public static KeyCommand[] All =>
    [
        Of(Acquire, 4, static (key, request) => key.Value is null ? Store(key, request, millisLeft: 0) : 0),
        Of(Release, 3, static (key, request) => Holds(key, request) ? Delete(key) : 0),
        Of(Renew, 4, static (key, request) => Holds(key, request) ? Store(key, request, millisLeft: 0) : 0),
        Of(Extend, 5, static (key, request) => Holds(key, request) && key.Value!.ExpiresAt is { } end
            ? Store(key, request, millisLeft: request.Keyword(4) == "0" ? end - key.Now : 0)
            : 0),
    ];

    private static KeyCommand Of(string name, int arity, Func<KeyState, Request, Reply> run) =>
        KeyCommand.Write(name, arity, run) with { IsInternal = true };

    private static bool Holds(KeyState key, Request request) => key.Value is not null && key.String.Span.SequenceEqual(request[2]);

    private static int Store(KeyState key, Request request, long millisLeft)
    {
        long end = Math.Min(ExpiryCommands.PositiveTimeOf(key, request, 3, "px") + millisLeft, ExpiryCommands.LatestMillis);
        key.Set(new StoredValue(request[2], ExpiresAt: end));
        return 1;
    }

    private static int Delete(KeyState key)
    {
        key.Set(null);
        return 1;
    }
}
