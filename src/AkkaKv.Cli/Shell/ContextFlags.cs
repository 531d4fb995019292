using System.CommandLine;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Arguments;

namespace AkkaKv.Cli.Shell;

/// <summary>The causal context, given as text or in a file, and written to a file.</summary>
internal sealed class ContextFlags
{
    private readonly Option<string?> _context =
        CheckedOption.Text("--context", "TOKEN|@FILE", "The context of an earlier response, or @FILE for a file that contains it.");

    private readonly Option<string?> _contextOut =
        CheckedOption.Text("--context-out", "FILE", "Writes the context of the response to this file, for a later --context @FILE.");

    public Option In => _context;

    public Option Out => _contextOut;

    public bool IsGiven(ParseResult parse) => parse.GetValue(_context) is not null;

    /// <summary>The context for a write. Also checks --context-out, while a refusal still means that nothing has changed.</summary>
    public async Task<CausalContext?> ReadAsync(ParseResult parse, CancellationToken cancellation)
    {
        if (parse.GetValue(_contextOut) is { } output)
            RequireWritable(output);
        if (parse.GetValue(_context) is not { } given)
            return null;
        string text = given;
        if (given.StartsWith('@'))
        {
            if (!File.Exists(given[1..]))
                throw new UsageException($"--context {given}: there is no such file. 'akkakv get KEY --context-out FILE' writes one");
            text = await Task.Run(() => SmallFile.Read(given[1..], SmallFile.Text), cancellation);
        }
        if (CausalContext.TryParse(text.Trim(), out var context))
            return context;
        throw new UsageException(
            "--context must be a context of an earlier response: the text of the header X-AkkaKv-Context, or the file of --context-out");
    }

    /// <summary>Writes the context of the response to the file of the option, or prints why there is none.</summary>
    public async Task WriteAsync(ParseResult parse, CausalContext? context, Terminal terminal, CancellationToken cancellation)
    {
        if (parse.GetValue(_contextOut) is not { } file)
            return;
        if (context is not null)
            await File.WriteAllTextAsync(file, context + "\n", Encoding.ASCII, cancellation);
        else
            await terminal.Error.PrintLineAsync(
                $"akkakv: {file} was not written, because the response has no context: the key was never written, or it holds values that "
                + "were not read.");
    }

    /// <summary>As <see cref="WriteAsync"/>, but a failure is only a warning: a script must not repeat the write because of it.</summary>
    public async Task WriteAfterChangeAsync(ParseResult parse, CausalContext? context, Terminal terminal, CancellationToken cancellation)
    {
        try
        {
            await WriteAsync(parse, context, terminal, cancellation);
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            await terminal.Error.PrintLineAsync($"akkakv: the key was changed, but --context-out was not written: {failure.Message}");
        }
    }

    private static void RequireWritable(string path)
    {
        try
        {
            // A file without a length may be a pipe, whose reader would take the closing for its end.
            var file = new FileInfo(path);
            if (!file.Exists)
                File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite, FileOptions.DeleteOnClose).Dispose();
            else if (file is { Length: > 0, LinkTarget: null })
                File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException($"--context-out {path} cannot be written, so nothing was sent: {failure.Message}");
        }
    }
}
