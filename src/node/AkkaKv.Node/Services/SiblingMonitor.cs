using AkkaKv.Api;
using AkkaKv.Node.Events;
using AkkaKv.Node.Stores;

namespace AkkaKv.Node.Services;

/// <summary>Watches the results of this node's writes for keys with many siblings. Works on any thread.</summary>
internal sealed class SiblingMonitor(NodePlan plan, TimeProvider clock)
{
    /// <summary>Further keys are not counted.</summary>
    private const int KeysMax = 1000;

    /// <summary>A client may resolve the key through another node, which this one does not see.</summary>
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(15);

    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, long> _refusedAt = [];
    private volatile bool _hasRefused;

    /// <param name="hash">The hash of the key.</param>
    public void Observe(EntryKey key, ulong hash, KvResult<WriteReceipt> result)
    {
        if (result.ValueOrDefault?.Siblings == plan.SiblingsWarn)
            Warn(key);
        bool isRefused = result.Error?.Code == KvErrorCode.TooManySiblings;
        if (!isRefused && !(_hasRefused && result.IsSuccess))
            return;
        lock (_gate)
        {
            _refusedAt.Remove(hash);
            if (isRefused && _refusedAt.Count < KeysMax)
                _refusedAt.Add(hash, clock.GetTimestamp());
            _hasRefused = _refusedAt.Count > 0;
        }
    }

    /// <summary>The number of keys whose last write was recently refused for their siblings.</summary>
    public int CountRefusedKeys()
    {
        lock (_gate)
        {
            foreach ((ulong hash, long at) in _refusedAt)
            {
                if (clock.GetElapsedTime(at) > Retention)
                    _refusedAt.Remove(hash);
            }

            return _refusedAt.Count;
        }
    }

    private void Warn(EntryKey key) => plan.Log(new NodeEvent(
        NodeEventId.ManySiblings,
        NodeEventLevel.Warning,
        $"{key} has {plan.SiblingsWarn} concurrent values. With more than {plan.Actors.Gateway.Limits.SiblingsMax}, writes are refused. "
            + "Clients should send back the context of their reads."));
}
