using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using AkkaKv.Api.Spelling;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Load;

/// <summary>The text of a file or a pipe, with a view of what comes next. Invalid bytes are a <see cref="UsageException"/>.</summary>
/// <param name="stop">Ends the wait for a silent pipe.</param>
internal sealed class TextSource(TextReader reader, int bufferChars, CancellationToken stop = default) : TextReader
{
    private const int BufferBytes = 128 << 10;
    private const int SignatureBytes = 4;
    private const string Remedy = "Name the file's encoding, as in --encoding windows-1252";

    private char[] _buffer = new char[bufferChars];
    private Memory<char> _ahead;

    /// <summary>The text that has arrived and was not taken yet; empty at the end.</summary>
    public ReadOnlySpan<char> Ahead => !_ahead.IsEmpty || ReadAhead() ? _ahead.Span : default;

    /// <summary>Refuses another format. Otherwise each of its lines would be reported as malformed, or loaded by accident.</summary>
    /// <param name="encoding">For a file without a byte order mark; null for UTF-8. It must throw for invalid bytes.</param>
    public static TextSource Open(Stream stream, Encoding? encoding = null, CancellationToken stop = default)
    {
        var pipe = PipeReader.Create(stream, new StreamPipeReaderOptions(bufferSize: BufferBytes, leaveOpen: true));
        ReadOnlySequence<byte> beginning = Wait(() => ReadSignature(pipe), stop);
        string? format = beginning.ToArray() switch
        {
            [0x1F, 0x8B, ..] => "it is compressed. Pipe 'gunzip -c FILE' into this command, with - as the file",
            [(byte)'P', (byte)'K', 3, 4, ..] or [0xD0, 0xCF, 0x11, 0xE0, ..] =>
                "it is a workbook or a ZIP archive. Save it as CSV, or unpack it",
            _ => null,
        };
        pipe.AdvanceTo(beginning.Start);
        var source = new TextSource(StrictText.ReaderOf(pipe.AsStream(), BufferBytes, encoding), BufferBytes, stop);
        if (format is null && source.Ahead[..Math.Min(SignatureBytes, source.Ahead.Length)].Contains('\0'))
            format = "it is not text, or lacks a byte order mark. Save it as UTF-8, or name its encoding, as in --encoding utf-16";
        return format is null ? source : throw new UsageException($"the file cannot be loaded, and nothing was sent: {format}");
    }

    /// <summary>Adds text to <see cref="Ahead"/>. Returns false at the end.</summary>
    public bool ReadAhead()
    {
        int kept = _ahead.Length;
        _buffer = 2 * kept > _buffer.Length ? new char[2 * kept] : _buffer;
        _ahead.CopyTo(_buffer);
        try
        {
            _ahead = _buffer.AsMemory(0, kept + Wait(() => reader.Read(_buffer, kept, _buffer.Length - kept), stop));
        }
        catch (DecoderFallbackException invalid)
        {
            string bytes = Convert.ToHexString(invalid.BytesUnknown ?? []);
            throw new UsageException($"the file was not read to its end: it has bytes that are not valid text ({bytes}). {Remedy}");
        }

        // After the mark of UTF-16 or UTF-32 the reader replaces invalid bytes, unless that encoding was named.
        if (reader is StreamReader { CurrentEncoding.DecoderFallback: DecoderReplacementFallback } && _ahead.Span.Contains('\uFFFD'))
            throw new UsageException("the file is not valid in its encoding, or has the character U+FFFD. Save it as UTF-8");
        return _ahead.Length > kept;
    }

    /// <summary>Takes characters of <see cref="Ahead"/>. They are valid until the next read.</summary>
    public ReadOnlySpan<char> Take(int count)
    {
        ReadOnlySpan<char> taken = _ahead.Span[..count];
        _ahead = _ahead[count..];
        return taken;
    }

    public override int Read() => Ahead.IsEmpty ? -1 : Take(1)[0];

    public override int Read(char[] buffer, int index, int count)
    {
        ReadOnlySpan<char> taken = Take(Math.Min(count, Ahead.Length));
        taken.CopyTo(buffer.AsSpan(index));
        return taken.Length;
    }

    private static ReadOnlySequence<byte> ReadSignature(PipeReader pipe) =>
        pipe.ReadAtLeastAsync(SignatureBytes).AsTask().GetAwaiter().GetResult().Buffer;

    // A read of standard input cannot be cancelled, so it is left behind on another thread.
    private static T Wait<T>(Func<T> read, CancellationToken stop) =>
        stop.CanBeCanceled ? Task.Run(read, stop).WaitAsync(stop).GetAwaiter().GetResult() : read();
}
