namespace AkkaKv.Node.Connections;

/// <summary>A connection to another node, with or without TLS. It has one reader and one writer at a time.</summary>
internal interface IConnection
{
    /// <returns>The number of bytes; 0 when the connection has ended.</returns>
    ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancellation);

    /// <returns>The number of bytes that were sent.</returns>
    ValueTask<int> SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellation);

    /// <summary>Ends pending reads and writes. Any thread may call it.</summary>
    void Close();
}
