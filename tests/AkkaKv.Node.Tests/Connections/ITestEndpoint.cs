using System.Threading.Channels;

namespace AkkaKv.Node.Tests.Connections;

/// <summary>Node a or b, with the peer protocol or with Akka.Remote.</summary>
internal interface ITestEndpoint : IAsyncDisposable
{
    /// <summary>The other node reaches this one through it.</summary>
    Wiretap Tap { get; }

    ChannelReader<byte[]> Received { get; }

    /// <summary>Completes when messages can be sent. The other node must connect too.</summary>
    Task ConnectAsync(int port);

    Task DisconnectedAsync();

    void Send(byte[] message);
}
