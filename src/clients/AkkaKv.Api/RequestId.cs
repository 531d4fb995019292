using System.Globalization;
using System.Security.Cryptography;

namespace AkkaKv.Api;

/// <summary>Ids that carry their time, for updates and for the writes of strong keys.</summary>
/// <remarks>
/// A key remembers an id only for a while. It refuses a dated id that it may have forgotten, so the write never counts twice. The form is
/// "@", the Unix time in milliseconds, "-" and any text.
/// </remarks>
public static class RequestId
{
    // The refusal ends with these words and the time, by which a client with a wrong clock dates its next id.
    private const string ClusterTime = " The cluster's Unix time in milliseconds is ";

    /// <summary>The refusal of an id for a write that stores none.</summary>
    internal static KvError NotKept { get; } = new(
        KvErrorCode.InvalidMetadata,
        "An ordinary key remembers only the ids of updates, so this write could take effect twice. Nothing was changed. Leave the id out, "
            + "and use a condition such as If-Match, or a strong bucket.");

    /// <summary>A new id with the time of this machine, which must be within 30 s of the cluster's. Use it for each repetition.</summary>
    public static string New() => At(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());

    /// <summary>Sends a write under a new id. If the clock is so wrong that the id is refused, sends it under another one.</summary>
    /// <param name="clock">Dates the first id.</param>
    /// <param name="send">Reports an unknown outcome if any of its attempts had one.</param>
    internal static async ValueTask<KvResult<T>> SendAsync<T>(TimeProvider clock, Func<string, ValueTask<KvResult<T>>> send)
        where T : class
    {
        KvResult<T> result = await send(At(clock.GetUtcNow().ToUnixTimeMilliseconds())).ConfigureAwait(false);
        return result.Error is { Outcome: KvOutcome.NotAttempted, Detail: var text }
            && text.Split(ClusterTime) is [_, var rest] && NumberBefore('.', rest) is { } now
                ? await send(At(now)).ConfigureAwait(false)
                : result;
    }

    /// <summary>Judges an id that a key does not remember.</summary>
    /// <remarks>
    /// A first run at most half a lifetime before the id's time is remembered until half a lifetime after it. So within that window, an
    /// unknown id has never run.
    /// </remarks>
    /// <returns>Null for an id within the window, and for one without a time.</returns>
    internal static KvError? RefusalOfUnknown(string id, long nowMillis, TimeSpan lifetime) =>
        id is ['@', ..] && NumberBefore('-', id[1..]) is { } millis && Math.Abs(nowMillis - millis) > lifetime.TotalMilliseconds / 2
            ? new KvError(
                KvErrorCode.InvalidMetadata,
                $"The time in the id is more than {lifetime.TotalSeconds / 2} s from the cluster's, so the key cannot tell whether it has "
                    + "run before. This attempt has changed nothing. If it was a repetition, read the key; otherwise correct the client's "
                    + $"clock.{ClusterTime}{nowMillis}.")
            : null;

    private static string At(long millis) => $"@{millis}-{RandomNumberGenerator.GetHexString(20, lowercase: true)}";

    private static long? NumberBefore(char end, string text) =>
        text.IndexOf(end) is > 0 and var digits
        && long.TryParse(text.AsSpan(0, digits), NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? number
            : null;
}
