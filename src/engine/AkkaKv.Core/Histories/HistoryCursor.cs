using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Histories;

/// <summary>A watcher's progress in the log of one member. Times are Unix milliseconds.</summary>
/// <param name="Node">The hash of the member's name.</param>
/// <param name="ReadUntil">Every record that the member had at this time is delivered.</param>
/// <param name="EndTakenAt">When the log had the end of its mark, or earlier.</param>
internal readonly record struct MemberMark(uint Node, LogMark Log, long ReadUntil, long EndTakenAt)
{
    public bool SkipsLog => Log is { Directory: 0, IsAtEnd: true };
}

/// <summary>The rest of a tag that did not fit into one page.</summary>
/// <param name="After">The last name that is delivered.</param>
/// <param name="Version">The tag's version at its first page. A later change may lie before <paramref name="After"/>.</param>
internal sealed record UnfinishedTag(ReadOnlyMemory<byte> Tag, ReadOnlyMemory<byte> After, long Version = 0);

/// <summary>A watcher has every change of a tag up to this version.</summary>
/// <param name="Size">The logarithm of the tag's bytes. It says how much the mark saves.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct TagMark(ulong Tag, long Version, byte Size)
{
    /// <summary>No client can choose a tag with the hash of another, whose changes would then be skipped.</summary>
    public static ulong HashOf(StoreKey register) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(register.Name.Span));
}

internal enum CursorVerdict
{
    Continues,

    /// <summary>Deletes or other changes may be gone without a record.</summary>
    IsLost,

    /// <summary>This node does not know the settings under which the cursor was made.</summary>
    IsAhead,
}

/// <summary>Where the watch of a bucket with a history continues. See ADR 162.</summary>
/// <remarks>Invariant: for each record before a member's mark, the watcher has a state that was read after that record.</remarks>
/// <param name="Keys">The hash of the watched keys. The marks have passed all others unread.</param>
/// <param name="Catalog">The epoch of the buckets' settings that the watcher knows.</param>
/// <param name="HistoryMillis">The shortest history since <see cref="ReadUntil"/>.</param>
internal sealed record HistoryCursor(
    ulong Cluster, uint Keys, long Catalog, ulong LossRound, long IssuedAt, long HistoryMillis, IReadOnlyList<MemberMark> Members)
{
    /// <summary>Each takes about 20 characters.</summary>
    public const int TagsMax = 32;

    // The nodes' cluster clocks differ a little. A larger step back may revive values that the watcher has seen expired.
    private const long ClockBackMillisMax = 10_000;

    /// <summary>The hash at which the listing of the existing keys continues; null without one.</summary>
    public ulong? ListFrom { get; init; }

    public UnfinishedTag? Unfinished { get; init; }

    /// <summary>Each key of a tag that was removed since the marks has left its name. The previous release keeps none.</summary>
    public bool HasRemovedNames { get; init; }

    /// <summary>The largest tags that the watcher has read. Any other is sent whole, unless the watcher's session has it.</summary>
    public IReadOnlyList<TagMark> Tags { get; init; } = [];

    /// <summary>The logs that have gone back since all members last responded without that.</summary>
    public int Rewinds { get; init; }

    /// <inheritdoc cref="Api.KeyEventPage.IsBehind"/>
    public bool IsBehind { get; init; }

    /// <summary>Random for each page, so that no two watchers get the same cursor and share a <see cref="WatchSession"/>.</summary>
    public uint Nonce { get; init; }

    public static uint HashOf(string name) => (uint)StableHash.Of(Encoding.UTF8.GetBytes(name));

    public static uint HashOf(WatchedKeys keys) =>
        (uint)StableHash.Of(keys.Prefix.Span, ((ulong)HashOf(keys.Bucket) << 1) | (keys.IsExact ? 1u : 0));

    /// <summary>A cursor that skips all logs at their first read.</summary>
    public static HistoryCursor Begin(HistoryView view, BucketEntry bucket, WatchedKeys keys, long now)
    {
        var skips = new LogMark(Directory: 0, default, default, IsAtEnd: true, default);
        MemberMark[] members = [.. HistoryView.MembersOf(view.Ring!).Select(node => new MemberMark(HashOf(node.Name), skips, now, now))];
        return new(view.ClusterId, HashOf(keys), view.Ring!.Buckets.Epoch, view.LossRound, now, MillisOf(bucket), members)
        {
            HasRemovedNames = KeepsRemovedNames(view.Ring, keys),
        };
    }

    /// <summary>Whether these keys may be in tags, and every member leaves the name of one that it removes.</summary>
    public static bool KeepsRemovedNames(RingSnapshot ring, WatchedKeys keys) =>
        ring.Formats >= FormatLevel.Sixth && StrongNames.IsStrong(keys.Bucket) && !keys.IsExact;

    public static long MillisOf(BucketEntry bucket) => (long)bucket.Settings!.History!.Value.TotalMilliseconds;

    /// <summary>False for the cursor of other keys. A client can forge one, so the rest of a tag must be watched too.</summary>
    public bool IsFor(WatchedKeys keys) => Keys == HashOf(keys) && (Unfinished is null || keys.MayHaveTag(Unfinished.Tag.Span));

    /// <summary>The time up to which the watcher has every delete. It leaves out as many members as a key may have lagging.</summary>
    public long ReadUntil(RingSnapshot ring) =>
        Members.Select(static one => one.ReadUntil).Order().Take(HistoryView.MajorityOf(ring)).Last();

    /// <summary>Of tags with the same size, those that were read last stay.</summary>
    public HistoryCursor With(IReadOnlyList<TagMark> read) => read.Count == 0 ? this : this with
    {
        Tags = [.. read.Concat(Tags).DistinctBy(static one => one.Tag).OrderByDescending(static one => one.Size).Take(TagsMax)],
    };

    public bool IsLaterThan(long now) => IssuedAt - now > ClockBackMillisMax;

    /// <param name="bucket">Null for one without a history.</param>
    public CursorVerdict Judge(HistoryView view, BucketEntry? bucket, long now)
    {
        long history = bucket is null ? HistoryMillis : Math.Min(HistoryMillis, MillisOf(bucket));
        bool isOld = now - IssuedAt > history || IsLaterThan(now) || now - ReadUntil(view.Ring!) > 2 * history;
        if (Cluster != view.ClusterId || LossRound < view.LossRound || isOld || Rewinds >= HistoryView.MajorityOf(view.Ring!))
            return CursorVerdict.IsLost;
        if (Catalog > view.Ring!.Buckets.Epoch)
            return CursorVerdict.IsAhead;
        return bucket is null || Catalog < bucket.HistorySince ? CursorVerdict.IsLost : CursorVerdict.Continues;
    }

    /// <summary>The same cursor with one mark for each of the ring's members, in their order. A new one is read from its start.</summary>
    public HistoryCursor In(RingSnapshot ring, BucketEntry bucket, long now)
    {
        (ILookup<uint, MemberMark> known, long since) = (Members.ToLookup(static one => one.Node), ReadUntil(ring));
        MemberMark[] members =
        [
            .. HistoryView.MembersOf(ring).Select(static node => HashOf(node.Name))
                .Select(node => known[node].FirstOrDefault(new MemberMark(node, Log: default, since, since))),
        ];

        // A log may be skipped only while the others name every change of a majority.
        if (members.Count(static one => one.SkipsLog) >= HistoryView.MajorityOf(ring))
            members = Array.ConvertAll(members, static one => one.SkipsLog ? one with { Log = default } : one);
        return this with
        {
            Catalog = ring.Buckets.Epoch,
            IssuedAt = Math.Max(IssuedAt, now),
            HistoryMillis = Math.Min(HistoryMillis, MillisOf(bucket)),
            Members = members,
        };
    }
}
