using AkkaKv.Commands.Protocol;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>The parts of a long reply, counted in the node's budget of responses while they are collected.</summary>
internal sealed class ReplyList(RequestGate gate) : IDisposable
{
    private readonly ResponseLease _lease = gate.Responses.Open();
    private readonly List<Reply> _items = [];
    private long _bytes;

    public IReadOnlyList<Reply> Items => _items;

    /// <exception cref="RedisException">The reply is too large, or the node holds too many others.</exception>
    public void Add(Reply item)
    {
        long bytesMax = gate.Limits.ResponseBytesInFlightMax / 4;
        _bytes += item.Bytes.Length + Request.PartOverheadBytes;
        if (_bytes > bytesMax)
            throw RedisException.Refused($"the reply would exceed {bytesMax} bytes. Request fewer keys at once.");
        if (_bytes > ResponseBudget.SmallBytes && !_lease.TryHold(_bytes))
            throw RedisException.Of(gate.Responses.Busy());
        _items.Add(item);
    }

    public void Dispose() => _lease.Dispose();
}
