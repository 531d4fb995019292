namespace AkkaKv.Api.Reports;

/// <summary>
/// Finds broken links by comparing the members' reports. One report cannot tell such a link from a stopped node, and does not show a
/// link between two other members at all.
/// </summary>
internal sealed class BrokenLinks
{
    private readonly ILookup<string, string> _unreached;

    /// <param name="reports">Each member's report about itself; null for a member that gave none.</param>
    public BrokenLinks(IEnumerable<(string Node, NodeReport? Report)> reports)
    {
        var views = reports.SelectMany(static one => one.Report?.Members ?? [], static (one, other) => (one.Node, Other: other)).ToList();

        // A member that responds reaches itself.
        var running = views.Where(static view => view.Other.Reachable).Select(static view => view.Other.Name)
            .ToHashSet(StringComparer.Ordinal);
        _unreached = views.Where(view => !view.Other.Reachable && running.Contains(view.Other.Name))
            .ToLookup(static view => view.Node, static view => view.Other.Name, StringComparer.Ordinal);
    }

    /// <summary>The warning about the running members that a node does not reach, if there are any.</summary>
    public IEnumerable<string> WarningsOf(string node)
    {
        if (!_unreached.Contains(node))
            yield break;
        yield return $"it has a broken link to {string.Join(", ", _unreached[node])}. Both ends run, so test their peer ports in both "
            + "directions. Event 1102 in their logs names the cause.";
    }
}
