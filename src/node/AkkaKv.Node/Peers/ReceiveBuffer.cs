using System.Runtime.CompilerServices;
using AkkaKv.Node.Connections;
using AkkaKv.Serving;
using AkkaKv.Wire.Frames;

namespace AkkaKv.Node.Peers;

/// <summary>
/// The received bytes that were not consumed yet, in a pooled array that grows up to the largest frame and shrinks again.
/// </summary>
internal sealed class ReceiveBuffer(int bytesKept) : IDisposable
{
    private byte[] _bytes = FrameArrays.Rent(bytesKept);
    private int _start;
    private int _end;

    public ReadOnlySpan<byte> Unread => _bytes.AsSpan(_start, _end - _start);

    public void Consume(int count) => _start += count;

    /// <summary>True once for each frame that does not fit the rest of the array: before its first <see cref="FillAsync"/>.</summary>
    public bool MustMoveFor(int frameBytes) => _start + (long)frameBytes > _bytes.Length;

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
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<bool> FillAsync(IConnection connection, int frameBytes, CancellationToken cancellation)
    {
        MakeRoom(frameBytes);
        int received = await connection.ReceiveAsync(_bytes.AsMemory(_end), cancellation);
        _end += received;
        return received > 0;
    }

    public void Dispose()
    {
        byte[] bytes = _bytes;
        _bytes = [];
        FrameArrays.Return(bytes);
    }

    private void MakeRoom(int frameBytes)
    {
        int unread = _end - _start;
        int needed = Math.Max(frameBytes, bytesKept);
        bool isTooSmall = _bytes.Length < needed;
        bool isTooLarge = _bytes.Length > 2 * needed && unread <= needed;
        if (isTooSmall || isTooLarge)
        {
            byte[] other = FrameArrays.Rent(Math.Max(needed, unread));
            Unread.CopyTo(other);
            FrameArrays.Return(_bytes);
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
