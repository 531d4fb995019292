using System.Text;
using AkkaKv.Cli.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Shell;

/// <summary>One run of the tool inside the test's process: its exit code and what it wrote.</summary>
internal sealed record CliRun(int Code, byte[] OutBytes, string Error)
{
    public string Out => Encoding.UTF8.GetString(OutBytes).Replace(Environment.NewLine, "\n", StringComparison.Ordinal);

    public static Task<CliRun> AgainstAsync(FakeStore store, params string[] arguments) => RunAsync([.. arguments, "-e", store.Url.ToString()]);

    /// <summary>Makes both outputs a terminal.</summary>
    public static Func<Terminal, Terminal> Window(int columns, int rows = 24) =>
        terminal => terminal with { OutIsTerminal = true, ErrorIsTerminal = true, Size = () => (columns, rows) };

    /// <summary>A terminal without colours, for the parts of the tool.</summary>
    public static Terminal TerminalOf(TextWriter output, int columns = 80, int rows = 24) => new()
    {
        In = Stream.Null,
        Out = Stream.Null,
        OutText = output,
        Error = output,
        OutIsTerminal = true,
        ErrorIsTerminal = true,
        Size = () => (columns, rows),
        Environment = NoColour,
        Time = new ShortTime(),
        Random = new Random(1),
    };

    public static string? NoColour(string variable) => variable == "NO_COLOR" ? "1" : null;

    public static async Task<CliRun> RunAsync(
        string[] arguments, byte[]? input = null, Func<string, string?>? environment = null, TimeProvider? time = null, string? keys = null,
        Func<Terminal, Terminal>? adjust = null, CancellationToken cancellation = default)
    {
        var typed = new Queue<char>(keys ?? "");
        using var output = new MemoryStream();
        using var error = new StringWriter();
        using var terminal = new Terminal
        {
            In = new MemoryStream(input ?? []),
            Out = output,
            OutText = new StreamWriter(output, new UTF8Encoding(false), leaveOpen: true) { AutoFlush = true, NewLine = "\n" },
            Error = error,
            OutIsTerminal = false,
            ErrorIsTerminal = false,
            Environment = environment ?? (_ => null),
            OpenKeyboard = keys is null ? null : () => typed.Dequeue,
            Time = time ?? new ShortTime(),
            Random = new Random(1),
        };
        int code = await CommandLine.RunAsync(arguments, adjust?.Invoke(terminal) ?? terminal, cancellation);
        terminal.Flush();
        return new CliRun(code, output.ToArray(), error.ToString().Replace(Environment.NewLine, "\n", StringComparison.Ordinal));
    }
}

/// <summary>A directory that goes away with the test.</summary>
internal sealed class ScratchDirectory : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("akkakv-cli-");

    public string File(string name) => Path.Combine(_directory.FullName, name);

    public string Write(string name, string text)
    {
        System.IO.File.WriteAllText(File(name), text);
        return File(name);
    }

    public string Write(string name, byte[] bytes)
    {
        System.IO.File.WriteAllBytes(File(name), bytes);
        return File(name);
    }

    public void Dispose() => _directory.Delete(recursive: true);
}
