using System.Diagnostics;

namespace AkkaKv.Cli.Tests.Shell;

/// <summary>Starts the tool as a process of its own.</summary>
internal static class ToolProcess
{
    private static readonly string Program = Path.Combine(AppContext.BaseDirectory, "akkakv.dll");

    public static Process Start(params string[] arguments) => Run("dotnet", [Program, .. arguments]);

    /// <param name="redirection">How a shell redirects its output, for example <c>&gt; /dev/full</c>.</param>
    /// <param name="arguments">The arguments of the tool.</param>
    public static Process StartRedirected(string redirection, params string[] arguments) =>
        Run("sh", ["-c", $"exec dotnet \"$0\" \"$@\" {redirection}", Program, .. arguments]);

    private static Process Run(string program, string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
            Environment = { ["AKKAKV_CONFIG_DIR"] = Path.Combine(AppContext.BaseDirectory, "no-profiles") },
        };
        return Process.Start(start).ShouldNotBeNull();
    }
}
