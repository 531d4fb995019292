using System.Diagnostics;

namespace AkkaKv.Cli.Shell;

/// <summary>The watchdog of Linux and macOS. It is a shell, so that killing all processes named akkakv does not hit it.</summary>
internal sealed class ShellWatchdog : IWatchdog
{
    public const string ShellPath = "/bin/sh";

    private readonly Process _shell;

    /// <param name="marker">The variable in the environment of the program's processes.</param>
    public ShellWatchdog(string marker)
    {
        using var script = new StreamReader(typeof(ShellWatchdog).Assembly.GetManifestResourceStream("watchdog.sh")!);
        var start = new ProcessStartInfo(ShellPath, ["-c", "eval \"$SCRIPT\"", "watchdog", marker])
        {
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true,
        };

        // It gets neither the credentials nor the marker of an outer lock.
        start.Environment.Clear();
        start.Environment["PATH"] = $"/usr/bin:/bin:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["SCRIPT"] = script.ReadToEnd().ReplaceLineEndings("\n");
        _shell = Process.Start(start)!;

        // From this line on it ignores the signals that the terminal sends to all processes.
        _shell.StandardOutput.ReadLine();
    }

    public void Follow(int? program)
    {
        try
        {
            _shell.StandardInput.WriteLine($"{program}");
        }
        catch (IOException)
        {
            // The shell was killed. This process still ends the program, and reports its exit code.
        }
    }

    public void Dispose()
    {
        _shell.Kill();
        _shell.WaitForExit();
        _shell.Dispose();
    }
}
