using System.Buffers;
using System.Runtime.Serialization;
using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Serialization;

namespace AkkaKv.ClusterClient.Links;

/// <summary>One end of the link between a client and a gateway. It joins small messages, and cuts large ones into pieces.</summary>
/// <remarks>
/// Akka.Remote keeps the order of frames but may lose some. A piece that does not continue its message ends that message, and the call then
/// has no response, as if its one message had been lost. See ADR 161.
/// </remarks>
internal abstract class LinkEnd(IActorRef peer, int peerBytesMax) : UntypedActor, IWithTimers
{
    // The numbers and the manifest of a part.
    private const int PartOverheadBytes = 64;

    // Akka.Remote queues without a bound, so only these pieces of a message travel without a receipt.
    private const int WindowPieces = 16;

    // A receipt is a message of Akka.Remote too, and wakes several threads at both ends.
    private const int PiecesPerReceipt = WindowPieces / 2;

    // A few large arrays cause a full collection, so they are reused. The pool rounds lengths up, and must not keep the largest.
    private const int PooledBytesMax = 4 << 20;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    private readonly KvSerializer _serializer = new((ExtendedActorSystem)Context.System);
    private readonly int _ownBytesMax = FrameSize.Of(Context.System);
    private readonly int _frameBytesMax = Math.Min(FrameSize.Of(Context.System), Math.Max(peerBytesMax, FrameSize.Min));
    private readonly Dictionary<long, Transfer> _outgoing = [];
    private readonly Dictionary<long, Transfer> _incoming = [];
    private Func<int, byte[]>? _allocate;
    private List<FramePart> _parts = [];
    private int _partBytes;
    private bool _isFlushDue;
    private bool _isRetired;

    /// <inheritdoc/>
    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A call still waits for its response.</summary>
    protected abstract bool HasCalls { get; }

    /// <summary>Takes a message of the other end.</summary>
    protected abstract void OnMessage(long call, IKvMessage message);

    /// <summary>Takes a message that is not about frames.</summary>
    protected abstract void OnLocal(object message);

    /// <summary>Decides on a message that arrives in pieces.</summary>
    /// <param name="call">Its call.</param>
    /// <param name="length">Its bytes.</param>
    /// <param name="reservation">Is disposed when its pieces are no longer held.</param>
    protected virtual bool Admits(long call, int length, out IDisposable? reservation)
    {
        reservation = null;
        return true;
    }

    /// <summary>Makes the bytes of a message for <see cref="Send"/>.</summary>
    /// <returns>Why it cannot be sent; null when it can.</returns>
    protected KvError? Encode(IKvMessage message, out string manifest, out ArraySegment<byte> bytes)
    {
        (manifest, bytes) = (_serializer.Manifest(message), default);
        try
        {
            bytes = KvSerializer.Write(message, _allocate ??= length => IsLarge(length) ? Rent(length) : new byte[length]);
            return null;
        }
        catch (SerializationException tooLarge)
        {
            return new KvError(KvErrorCode.ValueTooLarge, tooLarge.Message);
        }
    }

    /// <summary>True when a message of this size travels in pieces.</summary>
    protected bool IsLarge(int bytes) => bytes > _frameBytesMax - PartOverheadBytes;

    /// <summary>Sends the message of a call. The reservation is disposed when all its pieces have arrived, or are given up.</summary>
    protected void Send(long call, string manifest, ArraySegment<byte> bytes, IDisposable? reservation = null)
    {
        if (IsLarge(bytes.Count))
        {
            SendPieces(call, Begin(_outgoing, call, new Transfer(manifest, bytes, reservation)));
            return;
        }

        Add(new FramePart(call, manifest, bytes.Count, Offset: 0, bytes));
        reservation?.Dispose();
    }

    /// <summary>Gives up the pieces of a call.</summary>
    protected void Drop(long call)
    {
        End(_outgoing, call);
        End(_incoming, call);
    }

    /// <inheritdoc/>
    protected sealed override void OnReceive(object message)
    {
        switch (message)
        {
            case KvFrame frame:
                foreach (FramePart part in frame.Parts)
                    OnPart(part);
                break;
            case FlushDue:
                _isFlushDue = false;
                Flush();
                break;
            case ProgressDue due: OnProgressDue(due); break;
            case RetireLink: _isRetired = true; break;
            default: OnLocal(message); break;
        }

        if (_isRetired && !_isFlushDue && !HasCalls && _outgoing.Count + _incoming.Count == 0)
            Context.Stop(Self);
    }

    /// <inheritdoc/>
    protected override void PostStop()
    {
        foreach (Transfer transfer in _outgoing.Values.Concat(_incoming.Values))
            transfer.Reservation?.Dispose();
    }

    private static byte[] Rent(int length) =>
        length <= PooledBytesMax ? ArrayPool<byte>.Shared.Rent(length) : GC.AllocateUninitializedArray<byte>(length);

    private static void Return(Transfer transfer)
    {
        if (transfer.Bytes.Count <= PooledBytesMax)
            ArrayPool<byte>.Shared.Return(transfer.Bytes.Array!);
    }

    private void End(Dictionary<long, Transfer> transfers, long call)
    {
        if (!transfers.Remove(call, out Transfer? ended))
            return;
        ended.Reservation?.Dispose();
        Timers.Cancel((transfers, call));
    }

    private void OnPart(FramePart part)
    {
        if (part.Manifest.Length == 0)
            OnReceipt(part.Call, part.Offset);
        else if (part.Bytes.Length == part.Length)
            Deliver(part.Call, part.Manifest, part.Bytes);
        else
            OnPiece(part);
    }

    private void OnReceipt(long call, int offset)
    {
        if (!_outgoing.TryGetValue(call, out Transfer? transfer))
            return;
        transfer.Arrived = Math.Clamp(offset, transfer.Arrived, transfer.Sent);
        if (transfer.Arrived < transfer.Bytes.Count)
        {
            SendPieces(call, transfer);
            return;
        }

        // The array of a message that is given up is not reused, because queued frames may still refer to it.
        End(_outgoing, call);
        Return(transfer);
    }

    private void OnPiece(FramePart piece)
    {
        if (piece is { Offset: 0, Length: > 0 and <= KvMessageKinds.LargeBytesMax }
            && Admits(piece.Call, piece.Length, out IDisposable? reservation))
            Begin(_incoming, piece.Call, new Transfer(piece.Manifest, new(Rent(piece.Length), 0, piece.Length), reservation));
        if (!_incoming.TryGetValue(piece.Call, out Transfer? transfer) || piece.Offset != transfer.Arrived
            || !piece.Bytes.TryCopyTo(transfer.Bytes.AsMemory(piece.Offset)))
        {
            End(_incoming, piece.Call);
            return;
        }

        transfer.Arrived += piece.Bytes.Length;
        bool isWhole = transfer.Arrived == transfer.Bytes.Count;
        if (isWhole || ++transfer.Pieces % PiecesPerReceipt == 0)
            Add(new FramePart(piece.Call, Manifest: "", Length: 0, transfer.Arrived, Bytes: default));
        if (!isWhole)
            return;
        End(_incoming, piece.Call);
        Deliver(piece.Call, transfer.Manifest, transfer.Bytes);
        Return(transfer);
    }

    // Malformed bytes count as a message of another release, so that their call ends at once and the other parts are still read.
    private void Deliver(long call, string manifest, ReadOnlyMemory<byte> bytes)
    {
        IKvMessage message;
        try
        {
            message = KvSerializer.Read(bytes, manifest);
        }
        catch (SerializationException)
        {
            message = new KvUnknown(KvMessageKinds.IsManifest(manifest) ? manifest : "unknown1", KvUnknown.NewestVersion, Bytes: default);
        }

        OnMessage(call, message);
    }

    private Transfer Begin(Dictionary<long, Transfer> transfers, long call, Transfer transfer)
    {
        End(transfers, call);
        transfers.Add(call, transfer);
        Timers.StartSingleTimer((transfers, call), new ProgressDue(transfers, call, Arrived: 0), Patience);
        return transfer;
    }

    // The other end may be gone, and the memory of its transfers belongs to a budget.
    private void OnProgressDue(ProgressDue due)
    {
        if (due.Transfers.TryGetValue(due.Call, out Transfer? transfer) && transfer.Arrived > due.Arrived)
            Timers.StartSingleTimer((due.Transfers, due.Call), due with { Arrived = transfer.Arrived }, Patience);
        else
            End(due.Transfers, due.Call);
    }

    private void SendPieces(long call, Transfer transfer)
    {
        int pieceBytes = _frameBytesMax - PartOverheadBytes;
        while (transfer.Sent < transfer.Bytes.Count && transfer.Sent - transfer.Arrived < WindowPieces * pieceBytes)
        {
            Memory<byte> piece = transfer.Bytes.AsMemory(transfer.Sent, Math.Min(pieceBytes, transfer.Bytes.Count - transfer.Sent));
            Add(new FramePart(call, transfer.Manifest, transfer.Bytes.Count, transfer.Sent, piece));
            transfer.Sent += piece.Length;
        }
    }

    // The flush waits behind all that is in the mailbox now. So a frame holds whatever has gathered, and a lone call waits for nothing.
    private void Add(FramePart part)
    {
        int bytes = PartOverheadBytes + part.Bytes.Length;
        if (_partBytes + bytes > _frameBytesMax || _parts.Count == KvFrame.PartsMax)
            Flush();
        _parts.Add(part);
        _partBytes += bytes;
        if (!_isFlushDue)
            Self.Tell(FlushDue.Instance);
        _isFlushDue = true;
    }

    private void Flush()
    {
        peer.Tell(new KvFrame(_parts, _ownBytesMax), Self);
        (_parts, _partBytes) = ([], 0);
    }

    /// <summary>A message that travels in pieces.</summary>
    private sealed record Transfer(string Manifest, ArraySegment<byte> Bytes, IDisposable? Reservation)
    {
        public int Sent { get; set; }

        public int Arrived { get; set; }

        public int Pieces { get; set; }
    }

    private sealed record ProgressDue(Dictionary<long, Transfer> Transfers, long Call, int Arrived) : INoSerializationVerificationNeeded;

    private sealed record FlushDue : INoSerializationVerificationNeeded
    {
        public static FlushDue Instance { get; } = new();
    }
}

/// <summary>The end of a link stops when its calls have ended.</summary>
internal sealed record RetireLink : INoSerializationVerificationNeeded;
