namespace AkkaKv.Node.Settings;

/// <summary>The kind of source that a setting came from. Later kinds win.</summary>
internal enum SettingSource
{
    Default,
    File,
    Environment,
    Flag,
}

/// <summary>The exact source, for display: the file's path, the variable's name or the flag.</summary>
internal sealed record SettingOrigin(SettingSource Source, string Place)
{
    public static SettingOrigin Default { get; } = new(SettingSource.Default, "");

    /// <inheritdoc/>
    public override string ToString() => Source switch
    {
        SettingSource.Default => "default",
        SettingSource.File => $"file {Place}",
        SettingSource.Environment => $"environment {Place}",
        _ => $"flag {Place}",
    };
}

/// <summary>A setting as it was found: its name with colons, its text, and where it stood.</summary>
internal sealed record SettingValue(string Name, string Text, SettingOrigin Origin);
