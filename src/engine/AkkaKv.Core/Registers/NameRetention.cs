using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Registers;

/// <summary>How long a tag keeps the names of its removed keys for a history. See ADR 176.</summary>
/// <remarks>
/// The content of a tag has it as a mark of no node, before a watcher gets any of its keys. The newer settings count. Without the mark:
/// 1. A member is cut off while the bucket gets a history, and a watcher gets a key.
/// 2. The member returns, and removes that key before it has learned the new settings.
/// 3. The tag has no trace of the key, so the watcher keeps it.
/// </remarks>
/// <param name="Catalog">The epoch of the buckets' settings that it is from.</param>
/// <param name="Millis">0 without a history, and for a register that is no tag.</param>
/// <param name="NowMillis">At least the leader's time. A request's is behind if its node has just started with a wrong clock.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct NameRetention(long Catalog, long Millis, long NowMillis = 0)
{
    // Beside the 0 of RemovalMarks.
    private const ulong NoNode = 1;

    // The clock that ends a name may be a little ahead of the one that judges a cursor.
    private const long ClockErrorMillis = 10_000;

    // Until all members have told their time, the median may be that of a few clocks that are far behind.
    private const long DoubtMillis = 3_600_000;

    public static NameRetention Of(IActorContext context, BucketCatalog buckets, StoreKey key) => new(
        buckets.Epoch,
        buckets.RetentionOf(key) is { } kept && !StrongNames.TagOf(key.Name.Span).IsEmpty
            ? (long)kept.TotalMilliseconds + ClockErrorMillis
            : 0,
        context.ClusterNow.ToUnixTimeMilliseconds() + (context.Clock.LacksMembers || context.Clock.AwaitsReadings ? DoubtMillis : 0));

    /// <summary>The time that counts for this content: that of its mark, if the mark is newer.</summary>
    public long MillisIn(RegisterContent content) => MarkOf(content) is var mark && mark.Catalog > Catalog ? mark.Millis : Millis;

    /// <returns>The same instance when there is no history, or the content has these settings or newer ones.</returns>
    public RegisterContent Mark(RegisterContent content) => Millis == 0 || MarkOf(content).Catalog >= Catalog ? content : content with
    {
        Marks = [.. content.Marks.Where(static mark => mark.Node != NoNode), new AttemptMark(NoNode, (ulong)Catalog, (ulong)Millis)],
    };

    private static NameRetention MarkOf(RegisterContent content)
    {
        AttemptMark found = content.Marks.FirstOrDefault(static mark => mark.Node == NoNode);
        return new((long)found.Incarnation, (long)found.Attempt);
    }
}
