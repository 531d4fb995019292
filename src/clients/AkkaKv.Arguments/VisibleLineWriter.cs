using System.Text;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Arguments;

/// <summary>
/// Writes to a terminal or a log. <see cref="WriteLine(string?)"/> writes exactly one line: names, keys and messages from outside can
/// neither add lines nor send escape sequences. <see cref="Write(string?)"/> writes as it is, for text that the program lays out.
/// </summary>
public sealed class VisibleLineWriter(TextWriter writer) : TextWriter
{
    /// <inheritdoc/>
    public override Encoding Encoding => writer.Encoding;

    /// <inheritdoc/>
    public override void WriteLine(string? value) => writer.WriteLine(VisibleText.Of(value ?? ""));

    /// <inheritdoc/>
    public override Task WriteLineAsync(string? value) => writer.WriteLineAsync(VisibleText.Of(value ?? ""));

    /// <inheritdoc/>
    public override void WriteLine() => writer.WriteLine();

    /// <inheritdoc/>
    public override void Write(char value) => writer.Write(value);

    /// <inheritdoc/>
    public override void Write(string? value) => writer.Write(value);

    /// <inheritdoc/>
    public override void Write(char[] buffer, int index, int count) => writer.Write(buffer, index, count);

    /// <inheritdoc/>
    public override void Write(ReadOnlySpan<char> buffer) => writer.Write(buffer);

    /// <inheritdoc/>
    public override Task WriteAsync(char value) => writer.WriteAsync(value);

    /// <inheritdoc/>
    public override Task WriteAsync(string? value) => writer.WriteAsync(value);

    /// <inheritdoc/>
    public override void Flush() => writer.Flush();

    /// <inheritdoc/>
    public override Task FlushAsync() => writer.FlushAsync();

    /// <inheritdoc/>
    protected override void Dispose(bool disposing)
    {
        if (disposing)
            writer.Dispose();
        base.Dispose(disposing);
    }
}
