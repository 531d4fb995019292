using System.Buffers.Text;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>A history's question for the keys of a tag that were written or removed after a version. See ADR 176.</summary>
/// <remarks>It travels as the cursor of a step that lists keys, and needs format level 6.</remarks>
/// <param name="Since">The <see cref="StepResult.Version"/> of an earlier answer; 0 for all keys, and all removals that are known.</param>
/// <param name="Catalog">The epoch of the buckets' settings that the watcher knows.</param>
/// <param name="After">The last name of the previous page; empty for the first.</param>
internal sealed record TagChanges(long Since, long Catalog, ReadOnlyMemory<byte> After)
{
    /// <returns>Null for the query of a plain listing.</returns>
    public static TagChanges? Of(PartQuery? query) => query?.Cursor?.Split('.') is [var since, var catalog, var after]
        && NumberOf(since) is { } version && NumberOf(catalog) is { } epoch && Base64.IsValid(after)
            ? new TagChanges(version, epoch, Convert.FromBase64String(after))
            : null;

    public PartQuery ToQuery() => new() { Cursor = FormattableString.Invariant($"{Since}.{Catalog}.{Convert.ToBase64String(After.Span)}") };

    /// <summary>A page of the names, with the tag's present version and its size.</summary>
    /// <remarks>The few keys of the register's head have no dots, so each page has all of them.</remarks>
    public StepResult Read(RegisterContent content)
    {
        (List<ReadOnlyMemory<byte>> names, bool hasMore) = KeyTree.PageOf(content.Tree.NamesChangedSince(Since, After));
        EntryTree entries = content.Tree.Entries;
        return new StepResult((long)entries.NewestDots.CounterOf(OrderBallot.Writer))
        {
            Keys = [.. content.Keys.Select(static key => key.Name).Concat(names).Select(static name => name.ToArray())],
            Part = ValuePart.Absent with
            {
                NextCursor = hasMore ? Convert.ToBase64String(names[^1].Span) : null,
                WholeBytes = int.CreateSaturating(entries.Summary.LiveBytes),
            },
        };
    }

    private static long? NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;
}
