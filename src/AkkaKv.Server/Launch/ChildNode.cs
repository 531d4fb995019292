using System.Diagnostics;

namespace AkkaKv.Server.Launch;

/// <summary>
/// One node of the local cluster as a process. Its standard input is a pipe from the launcher: when the launcher closes
/// the pipe, or ends for any reason, the node stops.
/// </summary>
internal sealed class ChildNode(PlannedNode plan, SelfCommand self, LineWriter output) : IDisposable
{
    private Process? process;

    public PlannedNode Plan => plan;

    /// <summary>The process's id; 0 before it was started.</summary>
    public int Id { get; private set; }

    /// <summary>Whether the process has ended.</summary>
    public bool Ended => process?.HasExited ?? true;

    /// <summary>Starts the process and forwards its output.</summary>
    public void Start()
    {
        process?.Dispose();
        var start = new ProcessStartInfo(self.File, [.. self.Prefix, .. plan.Arguments, "--exit-with-parent"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        start.Environment.Clear();
        foreach ((string name, string? value) in plan.Variables())
            start.Environment[name] = value;
        process = new Process { StartInfo = start };
        process.OutputDataReceived += (_, line) => Pass(line.Data);
        process.ErrorDataReceived += (_, line) => Pass(line.Data);
        process.Start();
        Id = process.Id;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    /// <summary>Waits for the end.</summary>
    /// <returns>The exit code; past 128 it is 128 plus the signal.</returns>
    public async Task<int> WaitAsync()
    {
        await process!.WaitForExitAsync();
        return process.ExitCode;
    }

    /// <summary>Requests a clean stop.</summary>
    public void AskToStop()
    {
        try
        {
            process?.StandardInput.Close();
        }
        catch (IOException)
        {
            // The node has already ended.
        }
    }

    /// <summary>Kills the process.</summary>
    public void Kill() => process?.Kill(entireProcessTree: true);

    public void Dispose() => process?.Dispose();

    private void Pass(string? line)
    {
        if (line is not null)
            output.Pass(plan.Name, line);
    }
}
