using AkkaKv.Api;
using AkkaKv.ClusterClient.Links;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Serialization;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Gateway;

/// <summary>Runs the calls of cluster clients, and counts their large messages in the node's budgets.</summary>
internal sealed class LinkHost(IAkkaKvNode node, KvRequestHandler handler) : ILinkHost
{
    private readonly RequestGate _gate = RequestGate.Of(node);

    public bool TryAnswer(IKvMessage request, Action<IKvMessage> reply) => handler.TryAnswer(request, reply, turn: null);

    public KvResult<IDisposable> HoldRequest(int bytes)
    {
        // A request has a little more than its values. Near the limit, the node checks those themselves.
        int valueBytesMax = node.Limits.ValueBytesMax, held = Math.Min(bytes, valueBytesMax);
        if (bytes - KvMessageKinds.SmallBytesMax > valueBytesMax)
            return RequestErrors.ValueTooLarge(found: null, valueBytesMax);
        return _gate.TryReserve(held, held) ? KvResult<IDisposable>.Success(new Reservation(_gate, held)) : _gate.TooManyBytes();
    }

    public KvResult<IDisposable> HoldResponse(int bytes)
    {
        ResponseLease lease = _gate.Responses.Open();
        return lease.TryHold(bytes) ? KvResult<IDisposable>.Success(lease) : _gate.Responses.Busy();
    }

    private sealed class Reservation(RequestGate gate, int bytes) : IDisposable
    {
        public void Dispose() => gate.Release(bytes);
    }
}
