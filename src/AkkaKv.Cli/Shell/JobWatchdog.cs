using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Cli.Shell;

/// <summary>The watchdog of Windows: a job object, whose processes the system kills when its last handle is closed.</summary>
internal sealed partial class JobWatchdog : IWatchdog
{
    private const uint KillOnClose = 0x2000;
    private const nint ThisProcess = -1;

    private readonly SafeFileHandle _job = CreateJobObjectW(security: 0, name: 0);

    /// <summary>This process joins the job, so the program belongs to it before it can start another.</summary>
    public JobWatchdog()
    {
        if (_job.IsInvalid || !TrySetFlags(KillOnClose) || !AssignProcessToJobObject(_job, ThisProcess))
            throw new Win32Exception();
    }

    public void Follow(int? program)
    {
        // The job knows its processes.
    }

    public void Dispose()
    {
        TrySetFlags(0);
        _job.Dispose();
    }

    private bool TrySetFlags(uint flags)
    {
        // JOBOBJECT_EXTENDED_LIMIT_INFORMATION has its flags at 16.
        const int ExtendedLimits = 9;
        var limits = new byte[Environment.Is64BitProcess ? 144 : 112];
        MemoryMarshal.Write(limits.AsSpan(16), in flags);
        return SetInformationJobObject(_job, ExtendedLimits, limits, limits.Length);
    }

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static partial SafeFileHandle CreateJobObjectW(nint security, nint name);

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool SetInformationJobObject(SafeFileHandle job, int kind, ReadOnlySpan<byte> information, int bytes);

    [LibraryImport("kernel32", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    [return: MarshalAs(UnmanagedType.Bool)]
    private static partial bool AssignProcessToJobObject(SafeFileHandle job, nint process);
}
