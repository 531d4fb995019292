using System.Diagnostics;
using System.Runtime.InteropServices;

namespace AkkaKv.Cluster.Tests.Processes;

/// <summary>kill(2) and the state of processes. Windows has only <see cref="Kill"/>.</summary>
internal static partial class Signals
{
    public const int Interrupt = 2;
    public const int Kill = 9;
    public const int Terminate = 15;

    public static int Continue => OperatingSystem.IsMacOS() ? 19 : 18;

    public static int Stop => OperatingSystem.IsMacOS() ? 17 : 19;

    public static int KilledExitCode => OperatingSystem.IsWindows() ? -1 : 128 + Kill;

    public static void Send(int process, int signal)
    {
        if (OperatingSystem.IsWindows() && signal == Kill)
        {
            using var killed = Process.GetProcessById(process);
            killed.Kill();
            return;
        }

        if (kill(process, signal) != 0)
            throw new InvalidOperationException(
                $"Signal {signal} could not be sent to process {process}: {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    /// <summary>Whether the process runs; a zombie does not.</summary>
    public static bool IsRunning(int process)
    {
        if (OperatingSystem.IsMacOS())
            return kill(process, 0) == 0;
        try
        {
            return StateOf($"/proc/{process}/stat") is not ('Z' or 'X');
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>
    /// Whether the process ignores the signal; processes that a shell starts in the background ignore Ctrl-C.
    /// </summary>
    public static bool IsIgnored(int process, int signal)
    {
        string line = File.ReadLines($"/proc/{process}/status").First(line => line.StartsWith("SigIgn:", StringComparison.Ordinal));
        return (Convert.ToUInt64(line["SigIgn:".Length..].Trim(), 16) >> (signal - 1) & 1) == 1;
    }

    /// <summary>Whether every thread of the process is stopped.</summary>
    public static bool IsStopped(int process) =>
        Directory.GetDirectories($"/proc/{process}/task").All(task => StateOf(Path.Combine(task, "stat")) == 'T');

    // The state is the first letter after the name, which is in parentheses and may contain anything.
    private static char StateOf(string path)
    {
        string stat = File.ReadAllText(path);
        return stat[stat.LastIndexOf(')') + 2];
    }

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int kill(int process, int signal);
}
