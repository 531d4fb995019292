using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Groups;

/// <summary>The reads of logs' records that wait for the store.</summary>
internal sealed class RecordReads(Address self)
{
    private readonly Dictionary<ulong, Action<ReadOnlyMemory<byte>>> _open = [];
    private readonly List<Message> _unsent = [];
    private ulong _lastTicket;

    /// <param name="then">Gets no bytes for a record that is missing or damaged.</param>
    public void Begin(StoreKey key, Action<ReadOnlyMemory<byte>> then)
    {
        _open.Add(++_lastTicket, then);
        _unsent.Add(new StoreReadRequest(key, _lastTicket, self, StoreSpace.Entries));
    }

    public void OnResponse(StoreReadResponse response)
    {
        Invariant.Require(response.Outcome is StoreOutcome.Done or StoreOutcome.Corrupt, "a read without a limit is served", response);
        Invariant.Require(_open.Remove(response.Ticket, out Action<ReadOnlyMemory<byte>>? then), "a response follows a read", response);
        then(response.Object);
    }

    public void Flush(List<Message> requests)
    {
        requests.AddRange(_unsent);
        _unsent.Clear();
    }
}
