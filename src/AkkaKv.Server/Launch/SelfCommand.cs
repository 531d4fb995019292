using System.Reflection;

namespace AkkaKv.Server.Launch;

/// <summary>The command that starts this program again.</summary>
internal sealed record SelfCommand(string File, IReadOnlyList<string> Prefix)
{
    public bool IsPowerShell { get; init; } = OperatingSystem.IsWindows();

    /// <summary>The running program: its own executable, or <c>dotnet exec</c> with its assembly.</summary>
    public static SelfCommand Current()
    {
        string process = Environment.ProcessPath ?? throw new NodeStartException(
            ExitCodes.Failed,
            "The system does not report the path of this program, so it cannot start nodes. Start each node with --node.");
        return Path.GetFileNameWithoutExtension(process).Equals("dotnet", StringComparison.OrdinalIgnoreCase)
            ? new SelfCommand(process, ["exec", Assembly.GetEntryAssembly()!.Location])
            : new SelfCommand(process, []);
    }

    /// <summary>A line to paste into a shell.</summary>
    public string Line(IEnumerable<string> arguments) =>
        (IsPowerShell ? "& " : "") + string.Join(' ', Prefix.Prepend(File).Concat(arguments).Select(word => Quote(word, IsPowerShell)));

    /// <summary>The exit of a process as text. A code above 128 is 128 plus the signal that ended the process.</summary>
    public static string ExitText(int code) => code switch
    {
        128 + 9 => "was killed (SIGKILL, exit code 137)",
        128 + 6 => "aborted (SIGABRT, exit code 134)",
        128 + 11 => "crashed (SIGSEGV, exit code 139)",
        128 + 15 => "was terminated (SIGTERM, exit code 143)",
        > 128 and < 160 => $"was ended by signal {code - 128} (exit code {code})",
        _ => $"ended with exit code {code}",
    };

    public static string Quote(string argument) => Quote(argument, OperatingSystem.IsWindows());

    // PowerShell splits a word such as -a.b or a,b, and also ends a text at a typographic quote.
    private static string Quote(string argument, bool isPowerShell)
    {
        string plain = isPowerShell ? "-_" : "-_./:=,@+";
        if (argument.Length > 0 && argument.All(letter => char.IsAsciiLetterOrDigit(letter) || plain.Contains(letter)))
            return argument;
        string escaped = isPowerShell
            ? string.Concat(argument.Select(static letter => new string(letter, letter is '\'' or (>= '\u2018' and <= '\u201B') ? 2 : 1)))
            : argument.Replace("'", "'\\''", StringComparison.Ordinal);
        return $"'{escaped}'";
    }
}
