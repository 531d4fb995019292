using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Decides whether a client's write may be applied to the replica's set.</summary>
internal static class PutRules
{
    /// <summary>Such a write must follow an ordered one that may be acknowledged. Otherwise a delete could leave that value.</summary>
    public static bool UsesValue(ReplicaPutRequest put) => put.LastWriteWins || ContentTypes.IsStructured(put.Content.ContentType);

    /// <returns>Null for a write that takes the replica's own dot.</returns>
    public static Dot? CopyDotOf(IActorContext context, SiblingSet staged, ReplicaPutRequest put) =>
        put is { CopiedAtMillis: > 0, Content.ContentType: ContentTypes.Structured }
            ? CopyDots.Next(context, staged.Seen.Join(put.Context), put.CopiedAtMillis)
            : null;

    /// <summary>True for a piece of a copy that another copy has replaced, and for a repeated piece.</summary>
    public static bool IsLatePiece(SiblingSet staged, ReplicaPutRequest put) =>
        IsPiece(put) && staged.Seen.CounterOf(CopyDots.Writer) > put.Context.CounterOf(CopyDots.Writer);

    /// <param name="dot">The next dot; it is taken only when the write is not refused.</param>
    /// <returns>Null when the write may be applied.</returns>
    public static ReplicaOutcome? RefusalOf(SiblingSet staged, ReplicaPutRequest put, Dot dot)
    {
        // This is no invariant. The set may come from a peer that knows writes which this store has lost (a backup restored
        // without a new identity), or that accepted a forged context.
        if (staged.Seen.Covers(dot))
            return ReplicaOutcome.Corrupt;
        if (put.Context.Covers(dot))
            return ReplicaOutcome.ContextAhead;
        int writersMax = put.Content.IsTombstone ? VersionVector.WritersOfDeletesMax : VersionVector.WritersOfWritesMax;
        return staged.Seen.Join(put.Context).HasRoomFor(dot.Writer, writersMax) ? null : ReplicaOutcome.TooManyWriters;
    }

    /// <summary>The set after a write that <see cref="RefusalOf"/> has not refused.</summary>
    /// <param name="visible">The replica's set without tombstones and expired values.</param>
    /// <param name="nowMillis">The wall clock, Unix milliseconds.</param>
    public static WriteEffect EffectOf(
        SiblingSet staged, SiblingSet visible, ReplicaPutRequest put, Dot dot, long nowMillis, ReplicaOptions options,
        RecentTimes recent = default)
    {
        if (put.Content.IsTombstone && !put.LastWriteWins && MissesRenewal(visible, put.Context, put.IsClockAhead ? 0 : nowMillis))
            return new WriteEffect(staged, 0, Refusal: UpdateErrors.Renewed());
        put = WithRenewals(put, visible);
        WriteEffect effect = VisibleEffectOf(staged, visible, put, dot, nowMillis, options, recent);
        if (effect.Refusal is not null)
            return effect;
        if (dot.Writer == OrderBallot.Writer)
            return effect with { Set = Layers.AfterOrdered(staged, effect.Set, dot) };
        VersionVector replaces = put.Content.ContentType == ContentTypes.Update ? VersionVector.Empty
            : put.LastWriteWins ? staged.Seen.Join(put.Context) : put.Context;
        return effect with { Set = Layers.AfterUnordered(staged, effect.Set, dot, replaces) };
    }

    /// <summary>A delete that left a prolonged value would report the end of a session which continues.</summary>
    public static bool MissesRenewal(SiblingSet held, VersionVector context, long nowMillis)
    {
        foreach (VersionedValue value in held.Plain)
        {
            if (value.Content.IsRenewed && value.Content.IsVisibleAt(nowMillis) && !context.Covers(value.Dot))
                return true;
        }

        return false;
    }

    // A renewal needs the key's only value, so its dot covers no other value that the put has not read.
    // A delete must not do the same: the one that frees an expired value would remove its prolongation.
    private static ReplicaPutRequest WithRenewals(ReplicaPutRequest put, SiblingSet visible)
    {
        foreach (VersionedValue value in visible.Plain)
        {
            if (value.Content is RenewedContent { Origin: var origin } && put.Context.Covers(origin)
                && put.Content is { IsTombstone: false, ContentType: not ContentTypes.Update })
                put = put with { Context = put.Context.With(value.Dot) };
        }

        return put;
    }

    private static bool IsPiece(ReplicaPutRequest put) =>
        put is { CopiedAtMillis: > 0, Content.ContentType: ContentTypes.Update } && put.Context.CounterOf(CopyDots.Writer) > 0;

    private static WriteEffect VisibleEffectOf(
        SiblingSet staged, SiblingSet visible, ReplicaPutRequest put, Dot dot, long nowMillis, ReplicaOptions options,
        RecentTimes recent)
    {
        if (StructuredWrite.Concerns(staged, put.Content))
        {
            return new StructuredWrite(put.Content, put.Context, put.LastWriteWins, dot, nowMillis)
            {
                Changes = put.Changes,
                PositionDot = put.PositionDot,
                KeepsRedisTypes = put.Changes is null && RedisDatabases.Contains(put.Key.Bucket),
                DefaultExpiryMillis = put.DefaultExpiryMillis,
                DenseBytesMax = options.Work.DenseBytesMax,
                IsClockAhead = put.IsClockAhead,
                Recent = recent,
                UpdatedBytesMax = options.StructureBytesMax,
                WrittenBytesMax = options.ShareBytesMax,
            }.ApplyTo(staged);
        }

        SiblingSet changed = visible.Put(put.LastWriteWins ? staged.Seen.Join(put.Context) : put.Context, dot, put.Content);
        return new WriteEffect(changed, changed.Count);
    }
}
