namespace AkkaKv.Cluster.Tests.Syncing;

/// <summary>Makes the syncs of a process fail, with strace.</summary>
internal static class FailingSyncs
{
    /// <summary>The command prefix. Without <c>--seccomp-bpf</c>, strace would stop the process at each call of any kind.</summary>
    /// <param name="first">The number of the first sync that fails, counted for each thread. All later ones fail too.</param>
    public static IReadOnlyList<string> From(int first) =>
    [
        "strace", "-f", "--seccomp-bpf", "-o", "/dev/null",
        "-e", "trace=fdatasync", "-e", $"inject=fdatasync:error=EIO:when={first}+", "--",
    ];
}
