using System.Runtime.InteropServices;

namespace AkkaKv.Node.Settings;

/// <summary>The limits and timers of a node's process, which differ between operating systems.</summary>
internal static partial class HostSystem
{
    /// <summary>The runtime has raised this limit to the highest that the process may have. Windows has none.</summary>
    public static int OpenFilesMax()
    {
        // RLIMIT_NOFILE. struct rlimit begins with the soft limit.
        int resource = OperatingSystem.IsLinux() ? 7 : 8;
        Span<nuint> limits = stackalloc nuint[4];
        return OperatingSystem.IsWindows() || getrlimit(resource, limits) != 0 ? int.MaxValue : int.CreateSaturating(limits[0]);
    }

    /// <summary>Lets a pause of 1 ms take that time until the process ends. By default Windows rounds it up to 15.6 ms.</summary>
    public static void UseFineTimers()
    {
        if (OperatingSystem.IsWindows() && NativeLibrary.TryLoad(Path.Combine(Environment.SystemDirectory, "winmm.dll"), out _))
            _ = timeBeginPeriod(1);
    }

    [LibraryImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int getrlimit(int resource, Span<nuint> limits);

    [LibraryImport("winmm")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial uint timeBeginPeriod(uint millis);
}
