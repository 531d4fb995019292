namespace AkkaKv.Cli.Load;

/// <summary>
/// Reads a stream through one buffer, byte by byte or line by line, and counts the bytes. Skips a UTF-8 byte order
/// mark.
/// </summary>
internal sealed class ByteSource(Stream stream, int bufferBytes = 128 * 1024)
{
    public const int None = -1;

    /// <summary>The longest byte order mark: UTF-32's.</summary>
    private const int MarkBytesMax = 4;

    private readonly byte[] _buffer = new byte[Math.Max(bufferBytes, MarkBytesMax)];
    private int _at;
    private int _end;
    private long _consumed;
    private bool _started;

    /// <summary>Ends the wait for a silent stream.</summary>
    public CancellationToken Stop { get; init; }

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
    /// Takes up to and including the next line feed and appends what is before it, but no more than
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
            int length = _buffer.AsSpan(_at, _end - _at).IndexOf((byte)'\n');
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
        Interlocked.Add(ref _consumed, _end);
        _at = 0;
        _end = 0;
        if (_started)
        {
            _end = Read(1);
            return _end > 0;
        }
        _started = true;
        _end = Read(MarkBytesMax);
        if (_buffer.AsSpan(0, _end).StartsWith("\uFEFF"u8))
            _at = 3;
        return _at < _end || (_at > 0 && Fill());
    }

    // A read of standard input cannot be cancelled, so it is left behind on another thread.
    private int Read(int bytesMin) => Stop.CanBeCanceled
        ? Task.Run(() => stream.ReadAtLeast(_buffer, bytesMin, throwOnEndOfStream: false), Stop).WaitAsync(Stop).GetAwaiter().GetResult()
        : stream.ReadAtLeast(_buffer, bytesMin, throwOnEndOfStream: false);
}
