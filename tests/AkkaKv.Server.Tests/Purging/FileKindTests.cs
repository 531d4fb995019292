using System.Text.RegularExpressions;
using AkkaKv.Architecture.Tests;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.Server.Tests.Purging;

/// <summary>Code that creates a new kind of file must say what it may hold, and how a purge cleans it.</summary>
public sealed partial class FileKindTests
{
    // Each class that creates or renames files, with an example of each name in a node's directory.
    private static readonly Dictionary<string, string[]> Writers = new(StringComparer.Ordinal)
    {
        ["NextSegment"] = ["segment-0000000001.new", "segment-0000000001.log"],
        ["CompactedFile"] = ["compacted.new", "compacted-0000000001-0000000005-0000000002.log"],
        ["IndexFileWriter"] = ["index.new", "segment-0000000001.index", "compacted-0000000001-0000000005-0000000002.index"],
        ["SlicedDeletion"] = ["trash.new"],
        ["BacklogFile"] = ["backlog-keys-0", "backlog-hints-0", "backlog-pages-0"],
        ["DamagedLog"] = ["damaged"],
        ["OutdatedLog"] = ["outdated-unfinished", "outdated-1"],
        ["LocalDisk"] = ["lock"],
        ["Manifest"] = ["manifest", "manifest.new"],
        ["OriginFile"] = ["origin", "origin.new"],
        ["SyncedMark"] = ["synced"],
        ["LogPurge"] = ["last-purge", "last-purge.new"],
        ["LastBackup"] = ["last-backup", "last-instant.new"],
        ["HintLocation"] = ["hints-home", "hints-home.new"],
        ["AccessCopy"] = ["access.json", "access.json.0123abcd.new"],
        ["AuditFile"] = ["audit.log", "audit.log.refused.1"],
        ["NodeSecurity"] = ["admin.token"],
        ["SqliteFiles"] = ["hints.db", "hints.db-wal", "shards.db", "shards.db-shm"],
    };

    private static readonly string[] OtherWriters =
    [
        "PrivateFile", "PrivateFiles", "WholeFile", "WindowsCalls", // Their callers name the files.
        "TemporaryDisk", "CopyIndex", // Their files have no names, and end with the process. A memory store wipes its own in a purge.
        "BackupWriter", "KeyFile", "CertificateDirectory", "ExistingCluster", // Commands write these outside a node's directory.
    ];

    private static readonly string[] OfNodes = ["src/engine", "src/node", "src/AkkaKv.Server", "src/integrations/AkkaKv.Persistence.Sql"];

    [Fact]
    public void Each_file_that_a_node_writes_has_a_declared_kind()
    {
        string[] found =
        [
            .. from file in SourceTree.CSharpFiles(OfNodes)
               where !file.Contains("/ClusterBackup/", StringComparison.Ordinal) && SourceTree.Lines(file).Any(CreatesFile().IsMatch)
               select Path.GetFileNameWithoutExtension(file),
        ];

        found.ShouldBe([.. Writers.Keys, .. OtherWriters], ignoreOrder: true, "declare the new files in DataFiles, and list them here");
        Writers.Values.SelectMany(static names => names).Where(static name => DataFiles.KindOf(name) is null).ShouldBeEmpty();
    }

    [Fact]
    public void A_purge_cleans_or_reports_each_kind_that_may_hold_a_name_or_a_value()
    {
        DataFiles.Kinds.ShouldAllBe(kind => (kind.Holds == FileContent.Nothing) == (kind.Cleaning == FileCleaning.None));
        DataFiles.Kinds.ShouldAllBe(kind => (kind.Cleaning == FileCleaning.Report) == (kind.Advice != null));
    }

    [GeneratedRegex(
        @"[dD]isk\.(Create|Rename)\(|WholeFile\.Replace\(|PrivateFile\.Write\(|PrivateFiles\.Open\(|new (FileStream|StreamWriter)\("
        + @"|\bFile\.(Write|Create|Append|Copy|Move|OpenWrite)|FileMode\.(Create|OpenOrCreate|Append)|GetTempFileName",
        RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 1000)]
    private static partial Regex CreatesFile();
}
