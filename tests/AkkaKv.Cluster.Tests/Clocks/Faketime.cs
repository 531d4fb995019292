using System.Diagnostics;
using System.Globalization;
using System.Runtime.CompilerServices;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Clocks;

/// <summary>
/// A separate wall clock for one process, which a test can shift while the process runs, through libfaketime. The
/// monotonic clock, which times everything else in a node, remains the machine's.
/// </summary>
internal sealed class Faketime
{
    private static readonly string[] Places =
    [
        "/usr/lib/x86_64-linux-gnu/faketime/libfaketimeMT.so.1",
        "/usr/lib/aarch64-linux-gnu/faketime/libfaketimeMT.so.1",
        "/usr/lib64/faketime/libfaketimeMT.so.1",
    ];

    private readonly string _file;

    public Faketime(TempDirectory work, string name)
    {
        _file = Path.Combine(work.Path, name + ".clock");
        Shift(0);
    }

    /// <summary>Why libfaketime cannot be used here; null when it can.</summary>
    public static string? Missing { get; } = Probe();

    /// <summary>The command prefix that starts a program with this clock.</summary>
    public IReadOnlyList<string> Wrapper =>
    [
        "env", $"LD_PRELOAD={Library()}", $"FAKETIME_TIMESTAMP_FILE={_file}", "FAKETIME_NO_CACHE=1", "DONT_FAKE_MONOTONIC=1",
        // This workaround for glibc ends timed waits early, so the idle threads of a node would spin.
        "FAKETIME_FORCE_MONOTONIC_FIX=0",
    ];

    /// <summary>Sets the clock's offset from the machine's clock in milliseconds.</summary>
    public void Shift(long millis)
    {
        // The file is read at each use of the clock, so it must be replaced atomically.
        File.WriteAllText(_file + ".new", (millis / 1000.0).ToString("+0.000;-0.000", CultureInfo.InvariantCulture) + "\n");
        File.Move(_file + ".new", _file, overwrite: true);
    }

    private static string? Library() => Array.Find(Places, File.Exists);

    private static string? Probe()
    {
        if (Library() is not { } library)
            return "libfaketime is not installed (Debian: apt-get install faketime)";
        string[] arguments = [$"LD_PRELOAD={library}", "FAKETIME=-3600", "DONT_FAKE_MONOTONIC=1", "date", "+%s"];
        var start = new ProcessStartInfo("env", arguments) { RedirectStandardOutput = true, UseShellExecute = false };
        using var probe = Process.Start(start)!;
        string said = probe.StandardOutput.ReadToEnd();
        probe.WaitForExit();
        bool isShifted = long.TryParse(said, CultureInfo.InvariantCulture, out long seconds)
            && seconds < DateTimeOffset.UtcNow.ToUnixTimeSeconds() - 3_000;
        return isShifted ? null : $"libfaketime does not shift clocks here: {said.Trim()}";
    }
}

/// <summary>A test that shifts the clocks of processes; skipped, with the reason, where that is impossible.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class FaketimeFactAttribute : FactAttribute
{
    public FaketimeFactAttribute([CallerFilePath] string? file = null, [CallerLineNumber] int line = -1)
        : base(file, line) => Skip = Faketime.Missing;
}
