using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace AkkaKv.Cli.Shell;

/// <summary>A program that a command runs, with the processes that it starts.</summary>
/// <remarks>
/// They are found by a variable in their environment, on Linux only. A process group of their own would cut them off from the terminal.
/// </remarks>
internal sealed partial class ChildProgram : IDisposable
{
    private const int Sigkill = 9;
    private const int Sigpipe = 13;
    private const int Sigterm = 15;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(50);

    private readonly string _marker = $"AKKAKV_RUN_{Guid.NewGuid():N}";
    private readonly Process _process;
    private readonly IWatchdog? _watchdog;
    private readonly PosixSignalRegistration[] _signals;
    private readonly Lock _lifetime = new();
    private bool _isRunning;
    private int _interrupts;

    /// <exception cref="UsageException">The program cannot be started.</exception>
    public ChildProgram(string[] command, string variable, string value, IEnumerable<string> hiddenVariables)
    {
        // The runtime ignores SIGPIPE, and the program would inherit that. A handler without an effect is not inherited.
        if (!OperatingSystem.IsWindows())
            SetHandler(Sigpipe, NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "getpid"));
        _signals = Array.ConvertAll(
            [PosixSignal.SIGQUIT, PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGHUP],
            signal => PosixSignalRegistration.Create(signal, OnSignal));
        try
        {
            ProcessStartInfo start = ProgramSearch.StartOf(command);
            (start.Environment[variable], start.Environment[_marker]) = (value, "1");
            foreach (string hidden in hiddenVariables)
                start.Environment.Remove(hidden);
            if (HasWatchdog)
                _watchdog = OperatingSystem.IsWindows() ? new JobWatchdog() : new ShellWatchdog(_marker);
            lock (_lifetime)
                (_process, _isRunning) = (Process.Start(start)!, true);
            _watchdog?.Follow(_process.Id);
        }
        catch (Win32Exception failure)
        {
            _watchdog?.Dispose();
            throw new UsageException(failure.Message);
        }
    }

    /// <summary>False on a system without a shell, where a program outlives this process if that is killed.</summary>
    public static bool HasWatchdog => OperatingSystem.IsWindows() || File.Exists(ShellWatchdog.ShellPath);

    /// <summary>Waits for the program's exit code. After an interrupt, all its processes get SIGTERM and are waited for.</summary>
    public async Task<int> WaitAsync(TimeProvider clock, CancellationToken interrupted, CancellationToken cancellation)
    {
        await using (interrupted.Register(Terminate))
            await _process.WaitForExitAsync(cancellation);
        _watchdog?.Follow(program: null);
        while (interrupted.IsCancellationRequested && Marked().Any())
            await Task.Delay(Poll, clock, cancellation);
        return _process.ExitCode;
    }

    public Task KillAsync()
    {
        Kill();
        return _process.WaitForExitAsync(CancellationToken.None);
    }

    public void Dispose()
    {
        Array.ForEach(_signals, static registration => registration.Dispose());
        if (!_process.HasExited)
            Kill();
        lock (_lifetime)
            _isRunning = false;
        _watchdog?.Dispose();
        _process.Dispose();
    }

    // SIGQUIT and a second interrupt end this process at once. The program must not outlive it.
    private void OnSignal(PosixSignalContext received)
    {
        lock (_lifetime)
        {
            if (!_isRunning || (received.Signal != PosixSignal.SIGQUIT && ++_interrupts == 1))
                return;
            Kill();
            received.Cancel |= received.Signal == PosixSignal.SIGQUIT;
        }
    }

    // The lock keeps the command from ending before the last process is killed.
    private void Kill()
    {
        lock (_lifetime)
        {
            _process.Kill(entireProcessTree: true);
            foreach (int orphan in Marked())
                _ = Signal(orphan, Sigkill);
        }
    }

    private void Terminate()
    {
        if (OperatingSystem.IsWindows())
        {
            _process.Kill(entireProcessTree: true);
            return;
        }

        foreach (int process in Marked().Union(_process.HasExited ? [] : [_process.Id]).ToArray())
            _ = Signal(process, Sigterm);
    }

    private IEnumerable<int> Marked() => (OperatingSystem.IsLinux() ? Directory.GetDirectories("/proc") : [])
        .Select(static folder => int.TryParse(Path.GetFileName(folder), out int id) ? id : 0).Where(id => id > 0 && IsMarked(id));

    private bool IsMarked(int process)
    {
        try
        {
            return File.ReadAllBytes($"/proc/{process}/environ").AsSpan().IndexOf(Encoding.ASCII.GetBytes(_marker)) >= 0;
        }
        catch (Exception goneOrForeign) when (goneOrForeign is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Signal(int process, int signal);

    [LibraryImport("libc", EntryPoint = "signal")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial nint SetHandler(int signal, nint handler);
}
