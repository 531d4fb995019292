using System.Globalization;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>Shows whether a failed test ran on a machine that was too busy for the deadlines of its nodes.</summary>
internal static class CoreWaits
{
    /// <summary>A line for each running node. Empty where Linux's scheduler statistics are missing.</summary>
    public static string Of(IEnumerable<NodeProcess> nodes) => string.Concat(nodes.Where(node => node.HasStarted).Select(LineOf));

    private static string LineOf(NodeProcess node)
    {
        try
        {
            string[][] loops = [.. Directory.GetDirectories($"/proc/{node.Life.Id}/task")
                .Where(thread => File.ReadAllText($"{thread}/comm").Contains("loop", StringComparison.Ordinal))
                .Select(thread => File.ReadAllText($"{thread}/schedstat").Split(' '))];
            return loops.Length == 0 ? "" : $"The event loops of {node.Name} ran {Seconds(0):0.0} s and waited {Seconds(1):0.0} s for a core.\n";

            double Seconds(int column) => loops.Sum(figures => long.Parse(figures[column], CultureInfo.InvariantCulture)) / 1e9;
        }
        catch (IOException)
        {
            // The process or one of its threads has ended.
            return "";
        }
    }
}
