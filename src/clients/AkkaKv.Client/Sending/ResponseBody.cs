using System.Buffers;

namespace AkkaKv.Client.Sending;

/// <summary>Reads the body of a response. With a known length, the array that the caller keeps is the only allocation.</summary>
internal static class ResponseBody
{
    private const int ChunkBytes = 16 << 10;

    // Never receives a byte of a valid response.
    private static readonly byte[] BeyondEnd = new byte[1];

    /// <exception cref="IOException">The body is incomplete or too long.</exception>
    public static async ValueTask<ReadOnlyMemory<byte>> ReadAsync(
        HttpContent content, long bytesMax, Memory<byte> buffer, CancellationToken cancellation)
    {
        Stream stream = await content.ReadAsStreamAsync(cancellation).ConfigureAwait(false);
        if (content.Headers.ContentLength is { } length)
        {
            Memory<byte> body = Checked(length, bytesMax) <= buffer.Length ? buffer[..(int)length] : new byte[length];
            await stream.ReadExactlyAsync(body, cancellation).ConfigureAwait(false);

            // The handler resets an HTTP/2 stream whose end was not read.
            Checked(length + await stream.ReadAsync(BeyondEnd, cancellation).ConfigureAwait(false), length);
            return body;
        }

        var chunks = new ArrayBufferWriter<byte>();
        int count;
        do
        {
            count = await stream.ReadAsync(chunks.GetMemory(Math.Min(chunks.WrittenCount, ChunkBytes)), cancellation).ConfigureAwait(false);
            chunks.Advance(count);
            Checked(chunks.WrittenCount, bytesMax);
        }
        while (count > 0);
        return chunks.WrittenMemory;
    }

    private static long Checked(long bytes, long bytesMax) => bytes <= Math.Min(bytesMax, Array.MaxLength)
        ? bytes
        : throw new IOException($"the response has more than {bytesMax} bytes; see ResponseBytesMax");
}
