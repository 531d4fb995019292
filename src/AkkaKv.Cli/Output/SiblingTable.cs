using AkkaKv.Api;

namespace AkkaKv.Cli.Output;

/// <summary>Concurrent values side by side.</summary>
internal static class SiblingTable
{
    public static void Print(TablePrinter printer, IReadOnlyList<Sibling> siblings) => printer.Print(
        ["TAG", "BYTES", "TYPE", "WRITTEN", "VALUE"],
        siblings.Select(sibling => (IReadOnlyList<string>)
        [
            sibling.Tag,
            Shown.Count(sibling.ValueBytes),
            sibling.ContentType ?? "",
            Shown.Moment(sibling.WrittenAt),
            Shown.Preview(sibling.Value.Span),
        ]),
        ["WRITTEN", "BYTES", "TYPE"]);

    public static object Json(EntrySnapshot entry) => new
    {
        found = entry.Found,
        siblings = entry.Siblings.Select(sibling => new
        {
            tag = sibling.Tag,
            contentType = sibling.ContentType,
            value = Convert.ToBase64String(sibling.Value.Span),
            writtenAt = sibling.WrittenAt,
            expiresAt = sibling.ExpiresAt,
        }).ToArray(),
        context = entry.Context?.ToString(),
        quorum = entry.Quorum,
    };
}
