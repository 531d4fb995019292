using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Watching;
using AkkaKv.Node.Callers;

namespace AkkaKv.Node.Watching;

/// <summary>Passes the writes of this node's clients to its <see cref="EventLogActor"/>, while that wants them.</summary>
/// <param name="postAlways">Posts past the limit of an inbox.</param>
internal sealed class EventLog(INodeRuntime runtime, NodeId self, Action<Address, Message> postAlways)
{
    private readonly Address _actor = new(self, ActorRole.EventLog, 0);
    private volatile bool _isActive;

    public bool IsActive => _isActive;

    public void Take(EventsWanted wanted) => _isActive = wanted.AreWanted;

    /// <summary>Records a write that has ended, unless it certainly had no effect. Call it before its client gets the result.</summary>
    public void Record(KeyEventKind kind, EntryKey key, KvResult<WriteReceipt> result, long connection = 0, ExpiryChange expiry = default)
    {
        if (!_isActive || KeyWritten.Of(kind, key, result) is not { } written)
            return;
        if (connection != 0 || expiry != ExpiryChange.None)
            written = new KeyWritten(written.Event with { Connection = connection, Expiry = expiry });
        if (runtime.TryPost(_actor, written))
            return;
        _isActive = false;
        postAlways(_actor, new EventsDropped());
    }
}
