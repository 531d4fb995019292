using System.CommandLine;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Commands;

/// <summary>
/// The source of a put's bytes: the command line, a file, or standard input. Standard input is read only for the value "-":
/// in a script it is often empty, so a missing argument would store an empty value.
/// </summary>
internal sealed class ValueSource(Terminal terminal)
{
    /// <summary>The largest value that a cluster can be configured for. Larger ones are refused before they are read.</summary>
    private const int BytesMax = 128 << 20;

    private readonly Argument<string?> _value = new("VALUE")
    {
        Description = "The value as text, or - for standard input.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<string?> _file = new("--file", "-f")
    {
        Description = "Reads the value from this file.",
        HelpName = "FILE",
    };

    public Symbol[] All => [_value, _file];

    public async Task<ReadOnlyMemory<byte>> ReadAsync(ParseResult parse, CancellationToken cancellation)
    {
        string? text = parse.GetValue(_value);
        string? file = parse.GetValue(_file);
        if (text is not null && file is not null)
            throw new UsageException("Give a value or --file, not both");
        if (file is not null)
            return await FromFileAsync(file, cancellation);
        if (text is not null and not "-")
            return StrictText.Encode(text);
        if (text is null)
            throw new UsageException("put needs a value: 'akkakv put KEY VALUE', '--file FILE', or '-' for standard input");
        return await FromStreamAsync(terminal.In, cancellation);
    }

    private static async Task<ReadOnlyMemory<byte>> FromFileAsync(string file, CancellationToken cancellation)
    {
        if (!File.Exists(file))
            throw new UsageException($"--file {file}: there is no such file");
        await using var stream = File.OpenRead(file);
        return await FromStreamAsync(stream, cancellation);
    }

    private static async Task<ReadOnlyMemory<byte>> FromStreamAsync(Stream stream, CancellationToken cancellation)
    {
        using var bytes = new MemoryStream();
        var buffer = new byte[64 * 1024];
        int read;
        // A cancelled read of standard input does not end.
        while ((read = await stream.ReadAsync(buffer, cancellation).AsTask().WaitAsync(cancellation)) > 0)
        {
            bytes.Write(buffer, 0, read);
            if (bytes.Length > BytesMax)
                throw new UsageException($"a value has at most {BytesMax} bytes, even with the highest Limits:ValueBytesMax");
        }
        return bytes.ToArray();
    }
}
