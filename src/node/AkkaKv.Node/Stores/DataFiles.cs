using AkkaKv.Storage;

namespace AkkaKv.Node.Stores;

/// <summary>Every kind of file that a node writes to its directory. A test fails for one that is missing here. See ADR 174.</summary>
internal static class DataFiles
{
    public static IReadOnlyList<FileKind> Kinds { get; } =
    [
        .. StoreFiles.Kinds,
        .. FileKind.WithoutData(HintLocation.FileName, LastBackup.FileName, LastBackup.InstantFileName),
        .. FileKind.WithoutData("access.json", "audit.log*", "admin.token", "shards.db*"),
        new("hints.db*", FileContent.Values, FileCleaning.Report)
        {
            Advice = "belongs to a database of hints, which keeps delivered ones. Set Akka:Hints=log, and then delete that file.",
        },
    ];

    /// <returns>Null for a file that no node has written.</returns>
    public static FileKind? KindOf(string path) => Kinds.FirstOrDefault(kind => kind.Matches(Path.GetFileName(path)));
}
