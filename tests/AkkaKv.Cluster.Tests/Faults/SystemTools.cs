using System.Diagnostics;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Runs programs of the system for operations that .NET does not offer.</summary>
internal static class SystemTools
{
    /// <exception cref="InvalidOperationException">
    /// The program failed; the message contains its error output.
    /// </exception>
    public static void Run(string program, params string[] arguments)
    {
        using var process =
            Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardError = true, UseShellExecute = false })!;
        string said = process.StandardError.ReadToEnd();
        process.WaitForExit();
        if (process.ExitCode != 0)
            throw new InvalidOperationException(
                $"{program} {string.Join(' ', arguments)} exited with code {process.ExitCode}: {said.Trim()}");
    }

    /// <summary>Attempts an operation that the machine may not allow.</summary>
    /// <returns>The reason when it failed; otherwise null.</returns>
    public static string? WhyNot(string need, Action attempt)
    {
        try
        {
            attempt();
            return null;
        }
        catch (Exception refused) when (refused is InvalidOperationException or System.ComponentModel.Win32Exception)
        {
            return $"{need}: {refused.Message}";
        }
    }
}
