using System.Buffers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using AkkaKv.Api;

namespace AkkaKv.Node.Peers;

/// <summary>
/// The received bytes that were not consumed yet, in a pooled array that grows up to the largest frame and shrinks again.
/// </summary>
/// <param name="readiness">The loop that waits for the bytes; with null, the runtime's own thread does.</param>
internal sealed class ReceiveBuffer(int bytesKept, ISocketReadiness? readiness = null) : IDisposable
{
    private byte[] _bytes = ArrayPool<byte>.Shared.Rent(bytesKept);
    private int _start;
    private int _end;
    private bool _wasFilled;

    public ReadOnlySpan<byte> Unread => _bytes.AsSpan(_start, _end - _start);

    public void Consume(int count) => _start += count;

    /// <summary>Adds bytes that were received elsewhere, at most the size that the buffer keeps.</summary>
    public void Append(ReadOnlySpan<byte> received)
    {
        MakeRoom(received.Length);
        received.CopyTo(_bytes.AsSpan(_end));
        _end += received.Length;
    }

    /// <summary>Waits for more bytes.</summary>
    /// <param name="frameBytes">The length of the frame at the start of the buffer, already checked against the limit.</param>
    /// <returns>False when the other side has closed the connection.</returns>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> FillAsync(Socket socket, int frameBytes, CancellationToken cancellation)
    {
        MakeRoom(frameBytes);

        // One buffer in each turn would be too little for a peer, which carries the work of many clients.
        if (readiness is not null && !(_wasFilled && socket.Available > 0))
            await readiness.WaitAsync();
        int received = await socket.ReceiveAsync(_bytes.AsMemory(_end), SocketFlags.None, cancellation);
        _end += received;
        _wasFilled = _end == _bytes.Length;
        return received > 0;
    }

    public void Dispose()
    {
        byte[] bytes = _bytes;
        _bytes = [];
        if (bytes.Length > 0)
            ArrayPool<byte>.Shared.Return(bytes);
    }

    private void MakeRoom(int frameBytes)
    {
        int unread = _end - _start;
        int needed = Math.Max(frameBytes, bytesKept);
        bool isTooSmall = _bytes.Length < needed;
        bool isTooLarge = _bytes.Length > 2 * needed && unread <= needed;
        if (isTooSmall || isTooLarge)
        {
            byte[] other = ArrayPool<byte>.Shared.Rent(Math.Max(needed, unread));
            Unread.CopyTo(other);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = other;
        }
        else if (_start > 0 && (unread == 0 || _start + needed > _bytes.Length))
        {
            Unread.CopyTo(_bytes);
        }
        else
        {
            return;
        }

        _start = 0;
        _end = unread;
    }
}
