using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Decides when a large plain value is stored as a patch of its record. See ADR 114.</summary>
/// <remarks>Invariant: a patch refers to the durable record, and to no other patch. So it holds whichever earlier patches fail.</remarks>
internal static class PatchRules
{
    // About what one SETBIT adds to a patch, with room for the rest of its record.
    private const int EditBytesMin = 32;

    /// <summary>Such a change waits while a record is being written. An owner that is behind would else write each version whole.</summary>
    public static bool MayBePatch(ReplicaChange change) => change is ReplicaChange.Merge { Logged.Object.Span: [KeptPayload.Format, ..] };

    /// <summary>False when the key surely has no patch, stored or under way.</summary>
    public static bool MayHavePatch(IActorContext context, PageStore pages, StagedWork<SiblingSet, ReplicaChange> work) =>
        !work.Key.IsStrong && !KeptPayload.OnlyOf(work.Staged!, pages.Options.Shape.InlineBytesMax).IsEmpty
        && (work.WritesUnderWay > 0 || context.Store.ReadPatch(work.Key) is not null);

    /// <param name="received">The bytes in which the set has arrived.</param>
    /// <returns>Empty when the set must be written whole.</returns>
    public static ReadOnlyMemory<byte> PatchOf(
        IActorContext context, PageStore pages, StagedWork<SiblingSet, ReplicaChange> work, SiblingSet set, ReadOnlyMemory<byte> received)
    {
        int aboveBytes = pages.Options.Shape.InlineBytesMax;

        // A set that is being written comes again only to replace a damaged record.
        if (work.Newest?.Record == set || work is not { Durable: { } durable, Staged: { } staged, WholeWritesUnderWay: 0 }
            || work.NeedsWholeWrite || KeptPayload.OnlyOf(set, aboveBytes) is not { IsEmpty: false } payload
            || work.Key.IsStrong || !KeptPayload.Follows(set, staged))
            return default;
        int editBytes = received.Span is [KeptPayload.Format, ..] && ObjectHead.TryDecode(received, out var head) ? head.Rest.Length : 0;
        if (editBytes == 0 && !KeptPayload.Shares(staged, payload))
            return default;

        // Each patch repeats the edits before it. At this size they have together cost as much as one whole write.
        int bytesMax = (int)Math.Sqrt(2.0 * payload.Length * Math.Max(editBytes, EditBytesMin));

        // The store may have completed a write whose response is still on its way, so it is asked only while none is under way.
        if (work.WritesUnderWay > 0)
            return work.Newest is { } newest ? KeptPayload.Extend(newest.Patch, newest.Record, set, aboveBytes, bytesMax) : default;
        return context.Store.ReadPatch(work.Key) is { } stored
            ? KeptPayload.Extend(stored, durable, set, aboveBytes, bytesMax)
            : KeptPayload.Between(durable, set, aboveBytes, bytesMax);
    }
}
