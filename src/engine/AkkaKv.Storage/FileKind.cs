using System.IO.Enumeration;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage;

/// <summary>What a file may hold of the keys of clients, also of deleted ones.</summary>
public enum FileContent
{
    /// <summary>Neither a name nor a value.</summary>
    Nothing,

    Names,

    /// <summary>Names and values.</summary>
    Values,
}

/// <summary>How a purge removes deleted names and values from a file.</summary>
public enum FileCleaning
{
    /// <summary>Only for <see cref="FileContent.Nothing"/>.</summary>
    None,

    /// <summary>A copy of the newest records replaces the file.</summary>
    Rewrite,

    /// <summary>Zeros overwrite the replaced entries.</summary>
    Wipe,

    /// <summary>The file is deleted, unless it describes a file of the log that stays.</summary>
    Delete,

    /// <summary>It may have the only copy of a write. So the purge fails and names it, until an operator deletes it.</summary>
    Report,
}

/// <summary>A kind of file or folder in a node's directory. See ADR 174.</summary>
/// <param name="Pattern">Its name, in which '*' matches any text.</param>
public sealed record FileKind(string Pattern, FileContent Holds, FileCleaning Cleaning)
{
    /// <summary>For <see cref="FileCleaning.Report"/>: the sentences that follow its path.</summary>
    public string? Advice { get; init; }

    /// <summary>A file without data of clients, and the one that replaces it atomically.</summary>
    public static FileKind[] WithoutData(params string[] patterns) =>
    [
        .. patterns.SelectMany(static pattern => new[] { pattern, $"{pattern}*{WholeFile.UnfinishedExtension}" })
            .Select(static pattern => new FileKind(pattern, FileContent.Nothing, FileCleaning.None)),
    ];

    public bool Matches(string name) => FileSystemName.MatchesSimpleExpression(Pattern, name, ignoreCase: false);
}
