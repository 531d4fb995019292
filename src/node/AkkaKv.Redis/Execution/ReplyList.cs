using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Counts the parts of a long reply in the node's budget of responses while they are collected.</summary>
internal sealed class ReplyBudget(RequestGate gate) : IDisposable
{
    private readonly ResponseLease _lease = gate.Responses.Open();
    private readonly long _bytesMax = gate.Limits.ResponseBytesInFlightMax / 4;
    private long _bytes;

    /// <exception cref="RedisException">The reply is too large, or the node holds too many others.</exception>
    public void Count(int parts, long bytes)
    {
        _bytes += bytes + ((long)parts * Request.PartOverheadBytes);
        if (_bytes > _bytesMax)
            throw RedisException.Refused($"the reply would exceed {_bytesMax} bytes. Request fewer keys at once.");
        if (_bytes > ResponseBudget.SmallBytes && !_lease.TryHold(_bytes))
            throw RedisException.Of(gate.Responses.Busy());
    }

    public void Dispose() => _lease.Dispose();
}

/// <summary>The parts of a long reply, within a <see cref="ReplyBudget"/>.</summary>
internal sealed class ReplyList(RequestGate gate) : IDisposable
{
    private readonly ReplyBudget _budget = new(gate);
    private readonly List<Reply> _items = [];

    public IReadOnlyList<Reply> Items => _items;

    /// <inheritdoc cref="ReplyBudget.Count"/>
    public void Add(Reply item)
    {
        _budget.Count(parts: 1, item.Bytes.Length);
        _items.Add(item);
    }

    public void Dispose() => _budget.Dispose();
}

/// <summary>The names of keys as one array, within a <see cref="ReplyBudget"/>. It makes no object for each.</summary>
internal sealed class NameList(RequestGate gate) : IDisposable
{
    // Enough for the framing of the longest name.
    private const int FramingBytes = 10;

    private readonly ReplyBudget _budget = new(gate);
    private readonly List<Reply> _pages = [];
    private int _count;

    /// <inheritdoc cref="ReplyBudget.Count"/>
    public void Add(ReadOnlySpan<EntryKey> keys)
    {
        int bytes = 0;
        foreach (EntryKey key in keys)
            bytes += key.Name.Length + FramingBytes;
        _budget.Count(keys.Length, bytes);
        var page = new RespWriter(bytes);
        foreach (EntryKey key in keys)
            page.Bulk(key.Name.Span);
        _pages.Add(new Reply(page.Written));
        _count += keys.Length;
    }

    /// <param name="before">The replies that precede the array.</param>
    public Reply ToReply(params ReadOnlySpan<Reply> before) => Reply.Join([.. before, Reply.Header('*', _count), .. _pages]);

    public void Dispose() => _budget.Dispose();
}
