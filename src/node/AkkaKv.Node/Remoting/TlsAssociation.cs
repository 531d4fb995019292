using System.Threading.Channels;
using Akka.Actor;
using Akka.Remote.Transport;
using AkkaKv.Node.Connections;
using Google.Protobuf;

namespace AkkaKv.Node.Remoting;

/// <summary>An authenticated connection of <see cref="TlsTransport"/>. Each frame of Akka.Remote is one block.</summary>
internal sealed class TlsAssociation(Address local, Address remote, TlsConnection connection, long frameBytesMax)
    : AssociationHandle(local, remote)
{
    // Beyond it Akka.Remote keeps the messages, and retries.
    private const int UnsentBytesMax = 4 << 20;

    // Most frames have less.
    private const int FirstBytes = 4 << 10;

    // The last frame tells the other side why the association ends.
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly Channel<ByteString> _frames = Channel.CreateUnbounded<ByteString>(new UnboundedChannelOptions { SingleReader = true });
    private readonly TaskCompletionSource _ending = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _unsentBytes;

    public override bool Write(ByteString payload)
    {
        if (Interlocked.Read(ref _unsentBytes) >= UnsentBytesMax)
            return false;
        Interlocked.Add(ref _unsentBytes, payload.Length);
        return _frames.Writer.TryWrite(payload);
    }

    [Obsolete("Akka.Remote calls it through the overload with a reason.")]
    public override void Disassociate() => _ending.TrySetResult();

    /// <summary>Completes when the association has ended, and no read is pending.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        await using CancellationTokenRegistration stopping = stop.Register(() => _ending.TrySetResult());
        Task sending = SendAllAsync(), receiving = ReceiveAllAsync();
        await Task.WhenAny(sending, receiving, _ending.Task);
        _ending.TrySetResult();
        _frames.Writer.Complete();
        await Task.WhenAny(sending, Task.Delay(DrainTimeout, CancellationToken.None));
        connection.Close();
        await Task.WhenAll(sending, receiving);
    }

    private async Task SendAllAsync()
    {
        await foreach (ByteString frame in _frames.Reader.ReadAllAsync())
        {
            await connection.SendAsync(frame.Memory, CancellationToken.None);
            Interlocked.Add(ref _unsentBytes, -frame.Length);
        }
    }

    private async Task ReceiveAllAsync()
    {
        if (await Task.WhenAny(ReadHandlerSource.Task, _ending.Task) == _ending.Task)
            return;
        IHandleEventListener listener = await ReadHandlerSource.Task;
        try
        {
            byte[] first = new byte[FirstBytes];
            while (true)
            {
                // This thread may be the one that polls all sockets, or an actor's.
                await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
                listener.Notify(new InboundPayload(await ReceiveFrameAsync(first)));
            }
        }
        finally
        {
            listener.Notify(new Disassociated(DisassociateInfo.Unknown));
        }
    }

    private async Task<ByteString> ReceiveFrameAsync(byte[] first)
    {
        int received = await ReceiveAsync(first);
        long length = (long)received + connection.BlockBytesLeft;
        if (length > frameBytesMax)
            throw connection.Refuse($"A frame has {length} bytes; the limit is {frameBytesMax}. Raise maximum-frame-size on both sides.");
        byte[] frame = new byte[length];
        first.AsSpan(0, received).CopyTo(frame);
        while (received < length)
            received += await ReceiveAsync(frame.AsMemory(received));
        return UnsafeByteOperations.UnsafeWrap(frame);
    }

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer) =>
        await connection.ReceiveAsync(buffer, CancellationToken.None) is > 0 and var received ? received : throw new EndOfStreamException();
}
