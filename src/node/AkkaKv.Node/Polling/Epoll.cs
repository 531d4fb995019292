using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace AkkaKv.Node.Polling;

/// <summary>A level-triggered epoll instance of Linux. One thread waits; any thread may call the other methods.</summary>
/// <remarks>Source: the manual pages epoll(7) and eventfd(2).</remarks>
internal sealed partial class Epoll : IDisposable
{
    /// <summary>The id of the event that <see cref="Wake"/> causes.</summary>
    public const uint WakeId = 0;

    // The kernel reports the other sockets in the next call.
    private const int EventsMax = 256;

    private const int CloseOnExec = 0x80000;
    private const int AddOperation = 1;
    private const int RemoveOperation = 2;
    private const uint Readable = 1;
    private const uint EdgeTriggered = 1u << 31;
    private const int Interrupted = 4;

    // An event is 32 bits of flags and 64 bits of data. Only x86 has no padding between them.
    private static readonly int IntsPerEvent = RuntimeInformation.ProcessArchitecture is Architecture.X64 or Architecture.X86 ? 3 : 4;

    private readonly SafeFileHandle _epoll = new(epoll_create1(CloseOnExec), ownsHandle: true);
    private readonly SafeFileHandle _wake = new(eventfd(0, CloseOnExec), ownsHandle: true);
    private readonly uint[] _events = new uint[EventsMax * IntsPerEvent];

    private Epoll()
    {
    }

    public bool IsOpen => !_epoll.IsClosed;

    /// <returns>Null on other systems, and when the process has no descriptors left.</returns>
    public static Epoll? TryOpen()
    {
        if (!OperatingSystem.IsLinux())
            return null;
        var epoll = new Epoll();

        // Edge-triggered, so that a wake-up needs no read of the counter.
        if (epoll.TryControl(AddOperation, epoll._wake, Readable | EdgeTriggered, WakeId))
            return epoll;
        epoll.Dispose();
        return null;
    }

    /// <returns>False when the socket or this instance is closed, or when the system's limit of watched descriptors is reached.</returns>
    public bool TryAdd(SafeHandle socket, uint id) => TryControl(AddOperation, socket, Readable, id);

    public void Remove(SafeHandle socket) => TryControl(RemoveOperation, socket, 0, 0);

    /// <summary>Waits for events. A signal may end the wait early.</summary>
    /// <param name="timeoutMillis">-1 waits without a limit.</param>
    /// <returns>The number of events for <see cref="IdAt"/>.</returns>
    public int Wait(int timeoutMillis)
    {
        int count = epoll_wait(_epoll, _events, EventsMax, timeoutMillis);
        if (count >= 0)
            return count;
        int error = Marshal.GetLastPInvokeError();
        return error == Interrupted ? 0 : throw new Win32Exception(error);
    }

    public uint IdAt(int index) => _events[((index + 1) * IntsPerEvent) - 2];

    /// <summary>Ends the current or the next wait.</summary>
    public void Wake()
    {
        try
        {
            _ = eventfd_write(_wake, 1);
        }
        catch (ObjectDisposedException)
        {
            // The thread has stopped waiting.
        }
    }

    public void Dispose()
    {
        _wake.Dispose();
        _epoll.Dispose();
    }

    private bool TryControl(int operation, SafeHandle watched, uint flags, uint id)
    {
        Span<uint> entry = [flags, 0, 0, 0];
        entry[IntsPerEvent - 2] = id;
        try
        {
            return epoll_ctl(_epoll, operation, watched, entry) == 0;
        }
        catch (ObjectDisposedException)
        {
            return false;
        }
    }

    [LibraryImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int epoll_create1(int flags);

    [LibraryImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int epoll_ctl(SafeHandle epoll, int operation, SafeHandle watched, ReadOnlySpan<uint> entry);

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int epoll_wait(SafeHandle epoll, Span<uint> events, int eventsMax, int timeoutMillis);

    [LibraryImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int eventfd(uint initial, int flags);

    [LibraryImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int eventfd_write(SafeHandle counter, ulong amount);
}
