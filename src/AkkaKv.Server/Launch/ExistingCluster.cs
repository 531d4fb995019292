using System.Globalization;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Launch;

/// <summary>The local cluster in a data directory that was founded with fewer nodes.</summary>
/// <param name="Founders">The number of nodes with which it began.</param>
/// <param name="Joiners">The nodes of this start that are no members yet.</param>
internal sealed record ExistingCluster(int Founders, IReadOnlyList<string> Joiners)
{
    // It is written before the first join, so a growth that was interrupted continues at the next start.
    private const string FoundersFile = "founders";

    /// <returns>Null when the plan fits the directory as it is.</returns>
    /// <exception cref="NodeRefusedException">The directory of the first node cannot be used.</exception>
    /// <exception cref="IOException">The number of founders cannot be read or written.</exception>
    public static ExistingCluster? In(NodeSettings shared, IReadOnlyList<PlannedNode> plan)
    {
        string file = Path.Combine(shared.Node.DataDirectory, FoundersFile);
        PlannedNode? first = plan.FirstOrDefault(HasFiles);
        if (first is null && shared.Store.Kind != StoreKind.Memory)
            RequireNoFurtherNode(shared.Node.DataDirectory);
        if (first is null && File.Exists(file))
            File.Delete(file);
        int? founders = File.Exists(file) ? Read(file) : null;
        if (shared.Store.Kind == StoreKind.Memory || first is null || (founders is null && plan.All(HasFiles)))
            return null;

        string[]? members = SettingsOf(first) is { } settings ? StoredMembers.Of(settings) : null;
        string[] joiners = members is null ? [] : [.. plan.Select(static node => node.Name).Except(members, StringComparer.Ordinal)];
        if (founders is null && joiners.Length > 0)
        {
            founders = plan.Count - joiners.Length;
            using var written = new StreamWriter(file, new FileStreamOptions
            {
                Mode = FileMode.Create,
                Access = FileAccess.Write,
                Options = FileOptions.WriteThrough,
            });
            written.WriteLine(founders.Value);
        }

        return founders is { } count ? new ExistingCluster(count, joiners) : null;
    }

    private static void RequireNoFurtherNode(string directory)
    {
        string[] nodes = Directory.Exists(directory) ? Directory.GetDirectories(directory, "node-*") : [];
        int last = nodes.Where(HasFiles)
            .Select(static node => int.TryParse(Path.GetFileName(node)["node-".Length..], CultureInfo.InvariantCulture, out int n) ? n : 0)
            .DefaultIfEmpty().Max();
        if (last > 0)
        {
            throw new NodeRefusedException(
                NodeRefusal.Cluster,
                $"The nodes to start are empty, but node-{last} in {directory} has data. They would found a second cluster beside it. "
                    + $"Start with --nodes {last}, or choose another directory with --data.");
        }
    }

    private static bool HasFiles(PlannedNode node) => HasFiles(node.DataDirectory);

    private static bool HasFiles(string directory) => Directory.Exists(directory) && Directory.EnumerateFiles(directory).Any();

    private static NodeSettings? SettingsOf(PlannedNode node) => Configuration.Read(
        CommandLine.Parse([.. node.Arguments]), node.Variables(), Directory.GetCurrentDirectory()).Options;

    private static int Read(string file) => int.TryParse(File.ReadAllText(file), CultureInfo.InvariantCulture, out int count) && count > 0
        ? count
        : throw new IOException($"{file} must hold the number of nodes with which the cluster began. Write that number into it.");
}
