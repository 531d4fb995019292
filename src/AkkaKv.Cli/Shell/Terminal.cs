using System.Text;
using AkkaKv.Arguments;
using Microsoft.Win32.SafeHandles;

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

    public required Func<string, string?> Environment { get; init; }

    public required TimeProvider Time { get; init; }

    public required Random Random { get; init; }

    public static Terminal OfProcess()
    {
        Stream output = OpenOutput();
        return new Terminal
        {
            In = Console.OpenStandardInput(),
            Out = output,
            OutText = new StreamWriter(output, PlainUtf8) { AutoFlush = true },
            Error = new LossyWriter(Console.Error),
            OutIsTerminal = !Console.IsOutputRedirected,
            ErrorIsTerminal = !Console.IsErrorRedirected,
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

    // The console's stream ignores a closed pipe. Files keep it, because a FileStream would not advance the offset that they share.
    private static Stream OpenOutput()
    {
        if (OperatingSystem.IsWindows() || !Console.IsOutputRedirected)
            return Console.OpenStandardOutput();
        var pipe = new FileStream(new SafeFileHandle(1, ownsHandle: false), FileAccess.Write, bufferSize: 0);
        if (!pipe.CanSeek)
            return pipe;
        pipe.Dispose();
        return Console.OpenStandardOutput();
    }
}
