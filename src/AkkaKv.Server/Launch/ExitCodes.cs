namespace AkkaKv.Server.Launch;

/// <summary>The exit codes of the process, as docs/reference/configuration.md lists them. Scripts depend on them: never renumber.</summary>
public static class ExitCodes
{
    public const int Ok = 0;
    public const int Failed = 1;
    public const int BadConfiguration = 2;
    public const int PortInUse = 3;
    public const int DataDirectoryUnusable = 4;
    public const int ClusterRefused = 5;
}
