using System.Buffers;
using System.IO.Pipelines;

namespace AkkaKv.AspNetCore;

/// <summary>Writes values to a response in pieces, because the web server copies each piece before it waits for the client.</summary>
internal static class ResponseBytes
{
    private const int PieceBytes = 64 << 10;

    /// <summary>
    /// How long a client may take for a response, beside a second for each MiB. The web server's minimum rate ends clients that stop
    /// reading; this ends those that read just fast enough to keep the memory.
    /// </summary>
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Closes the connection unless the timer is disposed in the time that a response of this size may take.</summary>
    public static ITimer AbortLate(HttpContext context, long bytes, TimeProvider clock) => clock.CreateTimer(
        static late => ((HttpContext)late!).Abort(),
        context,
        ResponseTimeout + TimeSpan.FromSeconds(bytes >> 20),
        Timeout.InfiniteTimeSpan);

    public static ValueTask<FlushResult> WriteAsync(PipeWriter writer, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        if (bytes.Length > PieceBytes)
            return WritePiecesAsync(writer, bytes, cancellation);
        writer.Write(bytes.Span);
        return writer.FlushAsync(cancellation);
    }

    private static async ValueTask<FlushResult> WritePiecesAsync(
        PipeWriter writer, ReadOnlyMemory<byte> bytes, CancellationToken cancellation)
    {
        for (; bytes.Length > PieceBytes; bytes = bytes[PieceBytes..])
        {
            writer.Write(bytes.Span[..PieceBytes]);
            await writer.FlushAsync(cancellation);
        }

        writer.Write(bytes.Span);
        return await writer.FlushAsync(cancellation);
    }
}
