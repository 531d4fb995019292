using System.Net;

namespace AkkaKv.Client.Sending;

/// <summary>A body that records whether it has reached a connection.</summary>
internal sealed class RequestBody(ReadOnlyMemory<byte> bytes) : HttpContent
{
    private const int Started = 1;
    private const int Withheld = 2;

    private int _state;

    /// <summary>True when no node has the whole request, and none will get it.</summary>
    /// <remarks>HTTP/1.1 sends nothing before the body. HTTP/2 sends the headers first, and they are all of a delete.</remarks>
    public bool TryWithhold(Version version) =>
        (version.Major == 1 || !bytes.IsEmpty) && Interlocked.CompareExchange(ref _state, Withheld, 0) != Started;

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
    {
        if (Interlocked.CompareExchange(ref _state, Started, 0) == Withheld)
            throw new OperationCanceledException("The request was reported as not sent.");
        return stream.WriteAsync(bytes, cancellationToken).AsTask();
    }

    protected override bool TryComputeLength(out long length)
    {
        length = bytes.Length;
        return true;
    }
}
