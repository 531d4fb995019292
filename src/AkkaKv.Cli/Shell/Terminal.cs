using System.CommandLine;
using System.Text;
using AkkaKv.Arguments;

namespace AkkaKv.Cli.Shell;

/// <summary>The streams, the environment and the clock of a command. Tests replace them.</summary>
internal sealed record Terminal : IDisposable
{
    private static readonly UTF8Encoding PlainUtf8 = new(encoderShouldEmitUTF8Identifier: false);
    private static readonly (int, int) UsualSize = (80, 24);

    public required Stream In { get; init; }

    /// <summary>Standard output as bytes, for values. Flush <see cref="OutText"/> before it is used.</summary>
    public required Stream Out { get; init; }

    /// <summary>Standard output as text. <c>WriteLine</c> escapes line breaks, so that its text stays on one line.</summary>
    public required TextWriter OutText { get; init => field = new VisibleLineWriter(value); }

    /// <summary>Standard error. <c>WriteLine</c> escapes line breaks, so that its text stays on one line.</summary>
    public required TextWriter Error { get; init => field = new VisibleLineWriter(value); }

    public required bool OutIsTerminal { get; init; }

    public required bool ErrorIsTerminal { get; init; }

    /// <summary>The current size of the window.</summary>
    public Func<(int Columns, int Rows)> Size { get; init; } = static () => UsualSize;

    /// <summary>True when the terminal has neither colours nor movement of the cursor.</summary>
    public bool IsDumb => Variable("TERM") == "dumb";

    /// <summary>Set by <c>-o wide</c>.</summary>
    public bool ShowsAllColumns { get; set; }

    /// <summary>Whether the reader of standard output has left. A command without an end of its own has to ask.</summary>
    public Func<bool> OutIsClosed { get; init; } = () => false;

    public required Func<string, string?> Environment { get; init; }

    /// <summary>Turns the echo off, and returns the reader of keys. Null when standard input is not a terminal.</summary>
    public Func<Func<char>>? OpenKeyboard { get; init; }

    /// <summary>The default directory of the user's profiles; null for none.</summary>
    public string? ConfigDirectory { get; init; }

    public required TimeProvider Time { get; init; }

    public required Random Random { get; init; }

    public static Terminal OfProcess()
    {
        var output = Console.OpenStandardOutput();
        string settings = System.Environment.GetFolderPath(
            System.Environment.SpecialFolder.ApplicationData, System.Environment.SpecialFolderOption.DoNotVerify);
        return new Terminal
        {
            In = Console.OpenStandardInput(),
            Out = output,
            OutText = new StreamWriter(output, PlainUtf8) { AutoFlush = true },
            Error = new LossyWriter(Console.Error),
            OutIsTerminal = !Console.IsOutputRedirected,
            ErrorIsTerminal = !Console.IsErrorRedirected,
            Size = ConsoleSize,
            OutIsClosed = OutputPipe.IsClosed,
            Environment = System.Environment.GetEnvironmentVariable,
            OpenKeyboard = Console.IsInputRedirected ? null : OpenConsoleKeyboard,
            ConfigDirectory = settings.Length == 0 ? null : Path.Combine(settings, "akkakv"),
            Time = TimeProvider.System,
            Random = new Random(),
        };
    }

    /// <summary>A variable of the environment; null when it is missing or empty.</summary>
    public string? Variable(string name) => Environment(name) is { Length: > 0 } value ? value : null;

    /// <summary>Prints the reason to standard error, and returns the exit code.</summary>
    public int Fail(int exitCode, string reason)
    {
        Error.WriteLine($"akkakv: {reason}");
        return exitCode;
    }

    /// <summary>Runs a command on these streams, and leaves exceptions and signals to the caller.</summary>
    public InvocationConfiguration Invocation() => new()
    {
        Output = OutText,
        Error = Error,
        EnableDefaultExceptionHandler = false,
        ProcessTerminationTimeout = null,
    };

    public async Task WriteBytesAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        await OutText.FlushAsync(cancellation);
        await Out.WriteAsync(bytes, cancellation);
        await Out.FlushAsync(cancellation);
    }

    public void Flush()
    {
        OutText.Flush();
        Out.Flush();
        Error.Flush();
    }

    public void Dispose()
    {
        OutText.Dispose();
        Out.Dispose();
        In.Dispose();
    }

    // A serial line or a container's terminal may report no size.
    private static (int, int) ConsoleSize() => (Console.WindowWidth, Console.WindowHeight) is ( > 0, > 0) size ? size : UsualSize;

    private static Func<char> OpenConsoleKeyboard()
    {
        // The runtime turns the echo off at its first use of the keyboard, and on again at the exit.
        _ = Console.KeyAvailable;
        return static () => Console.ReadKey(intercept: true).KeyChar;
    }
}
