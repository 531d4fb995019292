using System.Diagnostics;

namespace AkkaKv.Cli.Shell;

/// <summary>Finds a program as a shell does. The runtime would prefer the current directory, and on Windows find only ".exe".</summary>
internal static class ProgramSearch
{
    /// <exception cref="UsageException">There is no such program, or it cannot take these arguments.</exception>
    public static ProcessStartInfo StartOf(string[] command)
    {
        string path = PathOf(command[0]);
        bool isBatch = OperatingSystem.IsWindows() && Path.GetExtension(path).ToUpperInvariant() is ".CMD" or ".BAT";
        return isBatch
            ? new(Path.Combine(Environment.SystemDirectory, "cmd.exe"), BatchLineOf([path, .. command[1..]])) { UseShellExecute = false }
            : new(path, command[1..]) { UseShellExecute = false };
    }

    /// <summary>The arguments of cmd.exe, which would take an unquoted ampersand for the start of another command.</summary>
    public static string BatchLineOf(string[] command)
    {
        if (Array.Find(command, static word => word.AsSpan().IndexOfAny("\"%\r\n") >= 0) is { } refused)
            throw new UsageException($"an argument of a batch file must have no quote, percent sign or line break; found '{refused}'");
        return $"/d /v:off /s /c \"{string.Join(' ', command.Select(Quote))}\"";

        static string Quote(string word) =>
            word.Length > 0 && word.All(static one => char.IsLetterOrDigit(one) || one is '-' or '_' or '.' or '/' or ':' or '\\')
                ? word
                : $"\"{word}\"";
    }

    private static string PathOf(string name)
    {
        if (Path.GetFileName(name) != name)
            return Path.GetFullPath(NamesOf(name).FirstOrDefault(File.Exists, name));
        string[] folders = ListOf("PATH", "");

        // Windows also searches these, whatever the PATH is.
        if (OperatingSystem.IsWindows())
            folders = [.. folders.Select(static folder => folder.Trim('"')), Environment.SystemDirectory, AppContext.BaseDirectory, "."];
        return folders.SelectMany(folder => NamesOf(Path.GetFullPath(Path.Combine(folder, name)))).FirstOrDefault(IsProgram)
            ?? throw new UsageException($"'{name}' is not on the PATH. Write ./{name} for a program in this directory");
    }

    private static IEnumerable<string> NamesOf(string path) => OperatingSystem.IsWindows()
        ? ListOf("PATHEXT", ".COM;.EXE;.BAT;.CMD").Select(extension => path + extension).Prepend(path).Where(Path.HasExtension)
        : [path];

    private static bool IsProgram(string path) =>
        File.Exists(path) && (OperatingSystem.IsWindows() || File.GetUnixFileMode(path).HasFlag(UnixFileMode.UserExecute));

    private static string[] ListOf(string variable, string otherwise) =>
        (Environment.GetEnvironmentVariable(variable) ?? otherwise).Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries);
}
