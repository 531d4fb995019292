using System.Globalization;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Events;

/// <summary>What a node logs and reports about outdated directories and lost copies.</summary>
internal static class DirectoryEvents
{
    private const string Outdated = "The data directory has gone back in time: another member remembers a later state of it.";
    private const int RangesMax = 128;

    public static NodeEvent Of(DirectoryStage stage) => Warning(stage switch
    {
        DirectoryStage.ToReplace => "The other members can refill this node. It stops, and sets its outdated log aside when it starts.",
        DirectoryStage.ToKeep => "Too few members are current to refill this node. It stops, and merges its outdated data with theirs "
            + "when it starts. Keys that were deleted since the copy was made may return.",
        _ => $"{Outdated} The node serves nothing until it has heard from all members. GET /ready names the missing ones.",
    });

    public static NodeEvent Of(CopyLoss loss) => new(NodeEventId.CopiesLost, NodeEventLevel.Warning, TextOf(loss));

    public static NodeEvent SetAside(string folder) => Warning(FolderText(folder));

    public static string FolderText(string folder) =>
        $"An outdated log of this node is in {folder}. Writes that only this node had, such as those with W = 1 while it was cut off, "
        + "are only there. Delete that folder once 'akkakv repair' has ended.";

    public static string WaitText(IReadOnlyList<NodeId> awaited) => awaited.Count == 0
        ? $"{Outdated} The node must start again, and needs a writable disk for that."
        : $"{Outdated} The node waits until all members reach each other, and lacks that report from {string.Join(", ", awaited)}. "
            + "Start all members. If one is lost and the others have the data, start this node with an empty directory and --join. "
            + "See docs/operating/members.md.";

    public static string TextOf(CopyLoss loss) => string.Create(
        CultureInfo.InvariantCulture,
        $"Partitions {RangesOf(loss.Partitions)} may have lost writes: at {DateTimeOffset.FromUnixTimeMilliseconds(loss.Millis):u} too "
        + $"many of their copies were lost or outdated. Versions and fencing tokens continue above the lost ones. Check your data.");

    private static string RangesOf(IReadOnlyList<int> ascending)
    {
        string[] ranges = [.. ascending.Index().GroupBy(static one => one.Item - one.Index, static one => one.Item)
            .Select(static run => run.Count() == 1 ? $"{run.First()}" : $"{run.First()}-{run.Last()}")];
        return string.Join(", ", ranges.Take(RangesMax)) + (ranges.Length > RangesMax ? $" and more, {ascending.Count} in all," : "");
    }

    private static NodeEvent Warning(string text) => new(NodeEventId.DirectoryOutdated, NodeEventLevel.Warning, text);
}
