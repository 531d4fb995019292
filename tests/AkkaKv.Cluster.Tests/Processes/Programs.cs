using System.Runtime.InteropServices;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>The paths of the programs under test; the project references place them beside the tests.</summary>
internal static class Programs
{
    public static string Server => Beside("AkkaKv.Server.dll");

    public static string CommandLineTool => Beside("akkakv.dll");

    /// <summary>samples/Embedded: a web program with a node.</summary>
    public static string Embedded => Beside("Embedded.dll");

    /// <summary>The directory of the running .NET installation, which contains shared/ and packs/.</summary>
    public static string DotnetRoot { get; } = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "..", "..", ".."));

    public static string Dotnet { get; } = File.Exists(Path.Combine(DotnetRoot, "dotnet")) ? Path.Combine(DotnetRoot, "dotnet") : "dotnet";

    // A project may name another directory than its own, relative to that.
    private static string Beside(string name)
    {
        string directory = AppContext.GetData("AkkaKv.Tests.Programs") as string ?? "";
        string path = Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, directory, name));
        string runtimeConfig = Path.ChangeExtension(path, ".runtimeconfig.json");
        return File.Exists(path) && File.Exists(runtimeConfig)
            ? path
            : throw new InvalidOperationException(
                $"{path} and {runtimeConfig} must exist. Build the test project, which references these programs.");
    }
}
