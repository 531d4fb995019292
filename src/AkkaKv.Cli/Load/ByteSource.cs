using System.Text;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Cli.Load;

/// <summary>
/// Reads a text file as UTF-8, byte by byte or line by line, and counts the bytes. Converts other encodings, and skips a byte order mark.
/// </summary>
internal sealed class ByteSource(Stream stream, int bufferBytes = 128 * 1024)
{
    public const int None = -1;

    /// <summary>The longest byte order mark: UTF-32's.</summary>
    private const int MarkBytesMax = 4;

    private readonly byte[] _raw = new byte[Math.Max(bufferBytes, MarkBytesMax)];
    private byte[] _buffer = [];
    private Decoder? _decoder;
    private int _rawBytes;
    private int _at;
    private int _end;
    private long _consumed;
    private bool _started;

    /// <summary>Ends the wait for a silent stream.</summary>
    public CancellationToken Stop { get; init; }

    /// <summary>For a file whose first bytes show no encoding; null for UTF-8. It must throw for invalid bytes.</summary>
    public Encoding? Encoding { get; init; }

    /// <summary>The byte that ends a line for <see cref="TakeLine"/>.</summary>
    public byte LineEnd { get; set; } = (byte)'\n';

    /// <summary>Bytes taken so far; may be read by another thread.</summary>
    public long Consumed => Interlocked.Read(ref _consumed);

    /// <summary>The buffered bytes that come next, without taking them; empty at the end.</summary>
    public ReadOnlySpan<byte> Ahead() => _at < _end || Fill() ? _buffer.AsSpan(_at, _end - _at) : default;

    /// <summary>The next byte without taking it, or <see cref="None"/> at the end.</summary>
    public int Peek() => _at < _end || Fill() ? _buffer[_at] : None;

    /// <summary>Takes the next byte, or <see cref="None"/> at the end.</summary>
    public int Next()
    {
        if (_at >= _end && !Fill())
            return None;
        return _buffer[_at++];
    }

    /// <summary>
    /// Takes up to and including the next line end and appends what is before it, but no more than
    /// <paramref name="bytesMax"/> bytes; the rest of a longer line is skipped.
    /// </summary>
    /// <returns>False at the end, when there was nothing left.</returns>
    public bool TakeLine(MemoryStream line, int bytesMax, out bool tooLong)
    {
        tooLong = false;
        bool any = false;
        while (_at < _end || Fill())
        {
            any = true;
            int length = _buffer.AsSpan(_at, _end - _at).IndexOf(LineEnd);
            var part = _buffer.AsSpan(_at, length < 0 ? _end - _at : length);
            int room = bytesMax - (int)line.Length;
            tooLong |= part.Length > room;
            line.Write(part[..Math.Min(part.Length, room)]);
            _at += length < 0 ? part.Length : length + 1;
            if (length >= 0)
                break;
        }
        return any;
    }

    private bool Fill()
    {
        do
        {
            Interlocked.Add(ref _consumed, _rawBytes);
            _rawBytes = Read(_started ? 1 : MarkBytesMax);
            ReadOnlySpan<byte> raw = _raw.AsSpan(0, _rawBytes);
            if (!_started && !raw.StartsWith("\uFEFF"u8))
                _decoder = (StrictText.WideEncodingOf(raw) ?? Encoding)?.GetDecoder();
            _buffer = _decoder is null ? _raw : Convert(_decoder, raw);
            _end = _decoder is null ? _rawBytes : _buffer.Length;
            _at = !_started && _buffer.AsSpan(0, _end).StartsWith("\uFEFF"u8) ? 3 : 0;
            _started = true;
        }
        while (_at == _end && _rawBytes > 0);
        return _at < _end;
    }

    private byte[] Convert(Decoder decoder, ReadOnlySpan<byte> raw)
    {
        try
        {
            var text = new char[decoder.GetCharCount(raw, flush: raw.IsEmpty)];
            return Encoding.UTF8.GetBytes(text, 0, decoder.GetChars(raw, text, flush: raw.IsEmpty));
        }
        catch (DecoderFallbackException invalid)
        {
            throw new IOException($"The file is not valid in its encoding at byte {Consumed + invalid.Index}. Save it as UTF-8.", invalid);
        }
    }

    // A read of standard input cannot be cancelled, so it is left behind on another thread.
    private int Read(int bytesMin) => Stop.CanBeCanceled
        ? Task.Run(() => stream.ReadAtLeast(_raw, bytesMin, throwOnEndOfStream: false), Stop).WaitAsync(Stop).GetAwaiter().GetResult()
        : stream.ReadAtLeast(_raw, bytesMin, throwOnEndOfStream: false);
}
