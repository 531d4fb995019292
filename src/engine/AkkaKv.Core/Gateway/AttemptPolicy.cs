using AkkaKv.Api;

namespace AkkaKv.Core.Gateway;

/// <summary>Plans the attempts of a transaction: their group, their node, and the pauses between them. See ADR 102.</summary>
internal static class AttemptPolicy
{
    // A larger transaction would keep the others of its group waiting.
    private const int SharedKeysMax = 256;

    // Later attempts run at the origin, where they take at once all keys that the earlier ones have used.
    private const int ForwardsMax = 3;

    // The attempts of a large transaction take seconds, so it has one more timeout for so many of its keys.
    private const int KeysPerTimeout = 5000;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    /// <param name="keys">The distinct keys that it will probably use.</param>
    public static AttemptPlan First(TransactionTraits traits, ReadOnlySpan<EntryKey> keys)
    {
        // Commands on one key share their writes at its primary, without a group. A read holds no key at first, so it waits for no commit.
        bool mayShare = traits is { OnlyReads: false, UsesPieces: false, IsWoken: false, HasOwnOptions: false, IsLarge: false }
            && keys.Length > (traits.IsScript ? 0 : 1) && MayShare(keys);
        return new()
        {
            MayShare = mayShare,
            MayForward = mayShare && !traits.IsForwarded,
            IsOptimistic = traits.OnlyReads,
            UsesPieces = traits.UsesPieces,
        };
    }

    /// <param name="keys">Includes those that its attempts have used.</param>
    /// <param name="timeout">The node's default for a request.</param>
    public static AttemptPlan After(
        in AttemptPlan last, RefusedAttempt refused, ReadOnlySpan<EntryKey> keys, RequestOptions options, TimeSpan timeout)
    {
        NextAttempt next = RetryPolicy.OfTransaction(last, refused, options, timeout, timeout * (keys.Length / KeysPerTimeout));
        bool mayShare = last.MayShare && next == NextAttempt.Same && MayShare(keys);
        return new()
        {
            Next = next,
            Refusals = last.Refusals + 1,
            Pause = next is NextAttempt.AfterPause or NextAttempt.WhenMajorityReturns ? RetryPause : TimeSpan.Zero,
            MayShare = mayShare,
            MayForward = mayShare && last.MayForward && last.Refusals + 1 < ForwardsMax,
            UsesPieces = last.UsesPieces || refused.AsksForPieces,
            MajorityLostAt = last.MajorityLostAt ?? (next == NextAttempt.WhenMajorityReturns ? refused.Elapsed : null),
        };
    }

    /// <summary>For a request on several registers. Its keys do not change, so each attempt that shares may be forwarded.</summary>
    /// <param name="hasTime">Its timeout has not passed.</param>
    public static AttemptPlan After(in AttemptPlan last, KvError error, bool hasTime)
    {
        NextAttempt next = RetryPolicy.OfRegisters(last, error, hasTime);
        bool mayShare = last.MayShare && next == NextAttempt.Same;
        return new() { Next = next, Refusals = last.Refusals + 1, MayShare = mayShare, MayForward = mayShare };
    }

    // A transaction on one register needs no primary, so it does not risk a hung one.
    private static bool MayShare(ReadOnlySpan<EntryKey> keys)
    {
        (bool hasStrong, bool spansObjects) = (false, false);
        foreach (EntryKey key in keys)
        {
            hasStrong |= StrongNames.IsStrong(key.Bucket);
            spansObjects = spansObjects || !StrongNames.ShareObject(key, keys[0]);
        }

        return keys.Length <= SharedKeysMax && (!hasStrong || spansObjects);
    }
}
