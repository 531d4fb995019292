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
    public static bool MayBePatch(ReplicaChange change) =>
        change is ReplicaChange.OrderVote { Request.Object.Span: [KeptPayload.Format, ..] };

    /// <param name="received">The bytes in which the set has arrived.</param>
    /// <returns>Empty when the set must be written whole.</returns>
    public static ReadOnlyMemory<byte> PatchOf(
        IActorContext context, PageStore pages, StagedWork<SiblingSet, ReplicaChange> work, SiblingSet set, ReadOnlyMemory<byte> received)
    {
        int aboveBytes = pages.Options.Shape.InlineBytesMax;
        if (work is not { Durable: { } record, Staged: { } staged, WholeWritesUnderWay: 0 }
            || KeptPayload.OnlyOf(set, aboveBytes) is not { IsEmpty: false } payload
            || work.Key.IsStrong || !KeptPayload.Follows(set, staged))
            return default;
        int editBytes = received.Span is [KeptPayload.Format, ..] && ObjectHead.TryDecode(received, out var head) ? head.Rest.Length : 0;
        if ((editBytes == 0 && !KeptPayload.Shares(staged, payload))
            || (context.Store.ReadBeforeEdits(work.Key) is { } stored && !SiblingSetCodec.TryDecode(stored, out record)))
            return default;

        // Each patch repeats the edits before it. At this size they have together cost as much as one whole write.
        int bytesMax = (int)Math.Sqrt(2.0 * payload.Length * Math.Max(editBytes, EditBytesMin));
        return KeptPayload.Between(record, set, aboveBytes, pages.MayEditPayloads ? bytesMax : 0);
    }
}
