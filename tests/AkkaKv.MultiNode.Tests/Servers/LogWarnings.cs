using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.MultiNode.Tests.Servers;

/// <summary>Finds the lines of a server's output that an operator must look at.</summary>
internal static partial class LogWarnings
{
    // The region warns when it does not answer the observer's own question, which shards are where, in time.
    private const string Question = "Queried [";

    // A busy machine delays heartbeats. Akka reports that before it suspects a member, which the specs find in other ways.
    private const string LateHeartbeat = "heartbeat interval is growing too large";

    /// <summary>The warnings and errors of the node's log.</summary>
    public static IReadOnlyList<string> OfLog(string text) => [.. text.Split('\n').Where(line => NodeWarning().IsMatch(line)
        && !line.Contains(Question, StringComparison.Ordinal) && !line.Contains(LateHeartbeat, StringComparison.Ordinal))];

    /// <summary>
    /// The dead letters, if the HOCON logs them. Those of the observer's question are left out: a shard may stop
    /// while it is asked, and an answer may come too late.
    /// </summary>
    public static IReadOnlyList<string> DeadLetters(string text) =>
        [.. text.Split('\n').Where(line => line.Contains("was not delivered", StringComparison.Ordinal) && !OfQuestion().IsMatch(line))];

    /// <summary>
    /// Whether a dead letter was for an actor of AkkaKv's: the node's below /user, or an entity. Akka's own actors end while others
    /// and their own timers still write to them.
    /// </summary>
    public static bool IsForAkkaKv(string line) => ForAkkaKv().IsMatch(line);

    /// <summary>The lines in which a server reports that its member was removed from the Akka cluster.</summary>
    public static IReadOnlyList<string> Removals(string text) =>
        [.. text.Split('\n').Where(line => line.Contains(" warning 1403 ", StringComparison.Ordinal))];

    /// <summary>Every line of each node that one of the readers finds.</summary>
    public static IReadOnlyList<string> In(IEnumerable<NodeProcess> nodes, Func<string, IReadOnlyList<string>> reader) =>
        [.. nodes.SelectMany(node => reader(node.Text).Select(line => $"{node.Name}: {line}"))];

    [GeneratedRegex(@"^\d{4}-\d\d-\d\dT\S+ (warning|error|critical) ")]
    private static partial Regex NodeWarning();

    [GeneratedRegex(@"Message \[(Get)?Shard(Region)?Stats\]")]
    private static partial Regex OfQuestion();

    [GeneratedRegex(@" to \[akka[^\]]*(/user/|/system/sharding/akkakv-replica/)")]
    private static partial Regex ForAkkaKv();
}
