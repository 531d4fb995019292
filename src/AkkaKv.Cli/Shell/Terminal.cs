using System.Text;
using AkkaKv.Arguments;

namespace AkkaKv.Cli.Shell;

/// <summary>The streams, the environment and the clock of a command. Tests replace them.</summary>
internal sealed class Terminal : IDisposable
{
    private static readonly UTF8Encoding PlainUtf8 = new(encoderShouldEmitUTF8Identifier: false);

    public required Stream In { get; init; }

    /// <summary>Standard output as bytes, for values. Flush <see cref="OutText"/> before it is used.</summary>
    public required Stream Out { get; init; }

    /// <summary>Standard output as text. <c>WriteLine</c> escapes line breaks, so that its text stays on one line.</summary>
    public required TextWriter OutText { get; init => field = new VisibleLineWriter(value); }

    /// <summary>Standard error. <c>WriteLine</c> escapes line breaks, so that its text stays on one line.</summary>
    public required TextWriter Error { get; init => field = new VisibleLineWriter(value); }

    public required bool OutIsTerminal { get; init; }

    public required bool ErrorIsTerminal { get; init; }

    /// <summary>Whether the reader of standard output has left. A command without an end of its own has to ask.</summary>
    public Func<bool> OutIsClosed { get; init; } = () => false;

    public required Func<string, string?> Environment { get; init; }

    public required TimeProvider Time { get; init; }

    public required Random Random { get; init; }

    public static Terminal OfProcess()
    {
        var output = Console.OpenStandardOutput();
        return new Terminal
        {
            In = Console.OpenStandardInput(),
            Out = output,
            OutText = new StreamWriter(output, PlainUtf8) { AutoFlush = true },
            Error = new LossyWriter(Console.Error),
            OutIsTerminal = !Console.IsOutputRedirected,
            ErrorIsTerminal = !Console.IsErrorRedirected,
            OutIsClosed = OutputPipe.IsClosed,
            Environment = System.Environment.GetEnvironmentVariable,
            Time = TimeProvider.System,
            Random = new Random(),
        };
    }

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
}
