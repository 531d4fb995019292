using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Transactions;

/// <summary>When a <see cref="ParallelCommit"/> with a record writes its intents, and whether it is staged. See ADR 103.</summary>
internal sealed class CommitPlan
{
    public CommitPlan(Participant[] written, bool hasReads, bool hasParts, TransactionAttempt attempt, KeyCalls calls)
    {
        WideQuorum = WideQuorumOf(written, attempt.Options, calls.Gateway, calls.Routes.Ring);

        // Recovery decides a staged commit with a majority, which would not keep a wider promise:
        // 1. The far site has the staged record and both intents, and the client has its reply.
        // 2. Recovery commits. The far site misses that, and gets the application of one key.
        // 3. The near site is destroyed. The far one finds an intent missing, and discards the other.
        bool mayStage = WideQuorum is null && !hasParts && AreInOneBucket(written);

        // Any write refuses a pinned intent, so a repeated attempt does without. Otherwise renewals of a lock could starve it.
        IsPinned = mayStage && !attempt.IsRepeated && !hasReads
            && Array.TrueForAll(written, static one => one is { Key.IsStrong: true, NeedsRead: false });
        LocksFirst = !IsPinned && Array.Exists(written, static one => one.Key.IsStrong);
        IsStaged = mayStage && !LocksFirst;

        // The read of a majority takes as long as the confirmations, so all intents of a staged commit reach the disks together.
        EarlyIntents = IsStaged ? Array.FindAll(written, static one => one.NeedsRead) : LocksFirst ? [] : written;
        LateIntents = IsStaged ? Array.FindAll(written, static one => !one.NeedsRead) : [];
    }

    /// <summary>A W above a majority that satisfies all written keys. The record needs it too, because an absent one means abort.</summary>
    public int? WideQuorum { get; }

    /// <summary>Its registers take their intents only at the ballots that follow their holds.</summary>
    public bool IsPinned { get; }

    /// <summary>It passes <see cref="CommitStage.Locking"/>, which writes all intents.</summary>
    public bool LocksFirst { get; }

    public bool IsStaged { get; }

    /// <summary>They begin with the confirmations.</summary>
    public Participant[] EarlyIntents { get; }

    /// <summary>They begin with the staged record.</summary>
    public Participant[] LateIntents { get; }

    private static bool AreInOneBucket(Participant[] all) =>
        all is [{ Name.Bucket: var first }, ..] && Array.TrueForAll(all, one => one.Name.Bucket == first);

    private static int? WideQuorumOf(Participant[] written, RequestOptions options, GatewayOptions gateway, RingSnapshot ring)
    {
        (int? wide, int most, string? bucket) = (null, 0, null);
        foreach (Participant one in written)
        {
            if (one.Key.IsStrong || one.Name.Bucket == bucket)
                continue;
            bucket = one.Name.Bucket;
            Quorum asked = CommandQuorums.OfCommand(gateway.With(ring.Buckets), ring, bucket, options);
            bool isEach = asked.Named.W == Quorums.Each;
            if (isEach ? !ring.HasFarLinks : asked.W <= (asked.N / 2) + 1)
                continue;

            // Beside a number, each counts as N.
            most = Math.Max(most, asked.W);
            wide = isEach && wide is null or Quorums.Each ? Quorums.Each : most;
        }

        return wide;
    }
}
