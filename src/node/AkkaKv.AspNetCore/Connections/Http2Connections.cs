using System.Buffers;
using System.IO.Pipelines;
using AkkaKv.Listeners.Connections;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace AkkaKv.AspNetCore.Connections;

/// <summary>Connection middleware for HTTP/2 on the port of HTTP/1.1. See ADR 70.</summary>
internal static class Http2Connections
{
    private static readonly TimeSpan LingerTime = TimeSpan.FromMilliseconds(250);

    // Kestrel has no public way to choose the protocol of one connection. Without this type it tells the client to use HTTP/1.1.
    private static readonly Type? ProtocolsFeature =
        typeof(HttpProtocols).Assembly.GetType("Microsoft.AspNetCore.Server.Kestrel.Core.Internal.HttpProtocolsFeature");

    // RFC 9113, section 3.4. No request of HTTP/1.1 has this method.
    private static ReadOnlySpan<byte> PrefaceStart => "PRI "u8;

    /// <summary>Without TLS: serves HTTP/2 if the connection begins with its preface.</summary>
    public static ConnectionDelegate Detect(ConnectionDelegate serve, KestrelServerLimits limits) => async connection =>
    {
        if (await BeginsWithPrefaceAsync(connection, limits) is not { } isHttp2)
            return;
        if (isHttp2 && ProtocolsFeature is not null)
            connection.Features[ProtocolsFeature] = Activator.CreateInstance(ProtocolsFeature, HttpProtocols.Http2);
        await serve(connection);
    };

    /// <summary>
    /// Keeps the socket open for a moment after the last GOAWAY, which names the requests that the node has not seen. A request that
    /// arrives at a closed socket causes a reset. The client could then miss the GOAWAY, and its write would have an unknown outcome.
    /// </summary>
    public static ConnectionDelegate Linger(ConnectionDelegate serve) => async connection =>
    {
        await serve(connection);
        bool isEndedByNode = CloseRequestOf(connection).IsCancellationRequested || !connection.ConnectionClosed.IsCancellationRequested;
        if (isEndedByNode && connection is ClientConnection { IsClosed: false }
            && connection.Features.Get<OpenConnection>() is { HasSentHttp2: true, IsReserved: false })
        {
            await Task.Delay(LingerTime, CancellationToken.None);
        }
    };

    private static CancellationToken CloseRequestOf(ConnectionContext connection) =>
        connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;

    // Consumes nothing. Null when the connection has ended or was silent for too long.
    private static async ValueTask<bool?> BeginsWithPrefaceAsync(ConnectionContext connection, KestrelServerLimits limits)
    {
        PipeReader input = connection.Transport.Input;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(CloseRequestOf(connection));
        ended.CancelAfter(limits.KeepAliveTimeout);
        try
        {
            for (long examined = 0; ;)
            {
                ReadResult read = await input.ReadAsync(ended.Token);
                bool? isHttp2 = IsPreface(read.Buffer);
                examined = isHttp2 is null ? read.Buffer.Length : examined;
                input.AdvanceTo(read.Buffer.Start, read.Buffer.GetPosition(examined));
                if (isHttp2 is not null || read.IsCompleted)
                    return isHttp2;
                ended.CancelAfter(limits.RequestHeadersTimeout);
            }
        }
        catch (Exception closed) when (closed is IOException or OperationCanceledException)
        {
            return null;
        }
    }

    // Null when more bytes are needed.
    private static bool? IsPreface(in ReadOnlySequence<byte> received)
    {
        int length = (int)Math.Min(received.Length, PrefaceStart.Length);
        if (!new SequenceReader<byte>(received).IsNext(PrefaceStart[..length]))
            return false;
        return length == PrefaceStart.Length ? true : null;
    }
}
