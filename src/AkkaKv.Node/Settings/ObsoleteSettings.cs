namespace AkkaKv.Node.Settings;

/// <summary>Settings of earlier releases that are accepted and have no effect.</summary>
internal static class ObsoleteSettings
{
    /// <summary>The option that sets <see cref="Host"/>.</summary>
    public const string HostOption = "--host";

    /// <summary>Chose between the hosts <c>native</c> and <c>akka</c>.</summary>
    public const string Host = "Node:Host";

    /// <summary>Adds a warning with the steps of the upgrade, or an error for a value that was never valid.</summary>
    /// <returns>False for a setting that is not obsolete.</returns>
    public static bool TryTake(SettingValue setting, List<string> warnings, List<string> errors)
    {
        if (!setting.Name.Equals(Host, StringComparison.OrdinalIgnoreCase))
            return false;
        string warning = $"Warning: {Host} is obsolete and has no effect ({setting.Origin}). Remove it.";
        if (setting.Text.Equals("native", StringComparison.OrdinalIgnoreCase))
            warnings.Add(warning + " The node keeps its data and works with nodes of the former host native.");
        else if (setting.Text.Equals("akka", StringComparison.OrdinalIgnoreCase))
            warnings.Add(warning + " Nodes with the former host akka cannot work with this release: "
                + "stop all of them, then start all of them with it. They keep their data.");
        else
            errors.Add($"{Host} must be native or akka; found \"{setting.Text}\" ({setting.Origin}). It is obsolete, so remove it.");
        return true;
    }
}
