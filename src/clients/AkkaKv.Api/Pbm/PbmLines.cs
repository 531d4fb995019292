using System.Text.Json;

namespace AkkaKv.Api.Pbm;

/// <summary>The messages of <see cref="PbmJson"/> on a stream, one in each line.</summary>
internal sealed class PbmLines(Stream stream)
{
    public const int BytesMax = 32 << 10;

    /// <summary>A text of this length fits a line even if JSON escapes every character.</summary>
    public const int TextCharsMax = BytesMax / 8;

    // It grows with the line, so a silent stranger costs little.
    private byte[] _buffer = new byte[BytesMax / 32];
    private int _count;

    /// <exception cref="JsonException">The line is too long, or not such a message.</exception>
    /// <exception cref="IOException">The connection has ended.</exception>
    public async Task<T> ReadAsync<T>(CancellationToken cancellation)
    {
        int end;
        while ((end = Array.IndexOf(_buffer, (byte)'\n', 0, _count)) < 0)
        {
            if (_count == BytesMax)
                throw new JsonException("The line is too long.");
            if (_count == _buffer.Length)
                Array.Resize(ref _buffer, 2 * _count);
            int read = await stream.ReadAsync(_buffer.AsMemory(_count), cancellation).ConfigureAwait(false);
            _count += read > 0 ? read : throw new EndOfStreamException("The connection was closed.");
        }

        object? message = JsonSerializer.Deserialize(_buffer.AsSpan(0, end), typeof(T), PbmJson.Default);
        _count -= end + 1;
        Array.Copy(_buffer, end + 1, _buffer, 0, _count);
        return (T)(message ?? throw new JsonException("The line is null."));
    }

    public ValueTask WriteAsync<T>(T message, CancellationToken cancellation) => stream.WriteAsync(
        (byte[])[.. JsonSerializer.SerializeToUtf8Bytes(message, typeof(T), PbmJson.Default), (byte)'\n'], cancellation);
}
