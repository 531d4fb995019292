namespace AkkaKv.Cli.Migration;

/// <summary>Warnings about what a migration changes in a deployment of Redis, and cannot undo.</summary>
internal static class SourceTraces
{
    // The first release with CLIENT NO-TOUCH.
    private static readonly Version NoTouch = new(7, 2);

    /// <param name="infos">The INFO of each master.</param>
    /// <returns>Null unless the reads of the migration change which keys Redis evicts.</returns>
    public static string? OfIdleTimes(RespValue[] infos) => infos.Any(static info =>
        info.Field("maxmemory_policy") is [.., 'l', 'r' or 'f', 'u']
        && Version.TryParse(info.Field("redis_version"), out Version? version) && version < NoTouch)
            ? "warning: before release 7.2, Redis counts each copied or compared key as used, so it may evict the wrong keys for a while"
            : null;

    /// <summary>Sentinels never forget a replica. A reset also makes them forget each other, so it is left to the user.</summary>
    /// <returns>Null when no Sentinel is known to watch the master.</returns>
    public static async Task<string?> OfSentinelsAsync(RedisSource source, IMasterLocator locator)
    {
        // Each Sentinel of a master subscribes to this channel. A user who may not ask gets an error, which has no items.
        RespValue[] replies = await source.View.Shards[0].Server.AskAsync(
            0, [RespConnection.RequestOf("pubsub", "numsub", "__sentinel__:hello")]);
        string? name = (locator as SentinelLocator)?.Name ?? (replies[0].Items is [_, { Number: > 0 }] ? "NAME" : null);
        return name is null ? null : "warning: the Sentinels list this command as a dead replica with port 0, also after its end. "
            + $"If they stay in use, then run 'SENTINEL RESET {name}' on each, 30 s apart";
    }
}
