using System.Runtime.InteropServices;

namespace AkkaKv.Cli.Shell;

/// <summary>The state of standard output. The console's stream does not report a closed pipe; it discards what is written.</summary>
internal static partial class OutputPipe
{
    private const int StandardOutput = 1;
    // POLLERR and POLLHUP of poll(2), which are reported without being asked for.
    private const short ErrorOrHangup = 0x8 | 0x10;

    /// <summary>Whether the reader has left, as <c>head</c> does. It never waits, and is always false on Windows.</summary>
    public static bool IsClosed()
    {
        var output = new Descriptor { Number = StandardOutput };
        return !OperatingSystem.IsWindows() && Poll(ref output, count: 1, timeoutMs: 0) > 0 && (output.Found & ErrorOrHangup) != 0;
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Poll(ref Descriptor descriptor, nuint count, int timeoutMs);

    [StructLayout(LayoutKind.Sequential)]
    private record struct Descriptor(int Number, short Wanted, short Found);
}
