using System.Text.Json;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>The members and the staged changes of AkkaKv's topology, as one server reports them.</summary>
internal sealed class TopologyView(JsonElement report)
{
    public IReadOnlyList<JsonElement> Staged => [.. report.GetProperty("staged").EnumerateArray()];

    private bool IsSettled => report.GetProperty("phase").GetString() == "settled";

    private IEnumerable<string> Members => report.GetProperty("members").EnumerateArray().Select(member => member.GetProperty("name").GetString()!);

    /// <summary>Whether exactly these are the members, and nothing is staged or in progress.</summary>
    public bool IsSettledAs(IReadOnlyList<NodeProcess> nodes) =>
        IsSettled && Staged.Count == 0 && Members.ToHashSet(StringComparer.Ordinal).SetEquals(nodes.Select(node => node.Name));

    /// <summary>Whether a node is staged to leave as dead.</summary>
    public bool StagesDeathOf(NodeProcess node) => Staged.Any(change =>
        change.GetProperty("kind").GetString() == "leave"
        && change.GetProperty("node").GetString() == node.Name
        && change.GetProperty("dead").GetBoolean());

    public static Task UntilAsync(NodeProcess at, string what, Func<TopologyView, bool> holds) => Wait.UntilAsync(
        what, async () => await at.Http.TryGetAsync("/cluster/changes") is { Status: 200 } answer && holds(new TopologyView(answer.Json)));
}
