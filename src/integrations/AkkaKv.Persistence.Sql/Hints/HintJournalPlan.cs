using AkkaKv.Persistence.Sql.Plugins;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>The journals that hold a node's hints.</summary>
/// <param name="Owner">The beginning of their persistence ids.</param>
internal sealed record HintJournalPlan(string Owner)
{
    /// <summary>The last part of the plugins' paths.</summary>
    public const string PluginName = "akkakv-hints";

    /// <summary>The journal's plugin.</summary>
    public string JournalPluginId { get; } = SqlPlugins.JournalId(PluginName);

    /// <summary>The snapshot store's plugin.</summary>
    public string SnapshotPluginId { get; } = SqlPlugins.SnapshotId(PluginName);

    /// <summary>False when the database has not confirmed yet that it has the node's hints.</summary>
    public bool IsConfirmed { get; init; } = true;
}
