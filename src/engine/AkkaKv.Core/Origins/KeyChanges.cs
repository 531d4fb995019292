using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Origins;

/// <summary>The last change of each key of a transaction, in the order of the first ones.</summary>
/// <remarks>Several scripts may share one commit as its <em>parts</em>, and each has its own changes.</remarks>
internal sealed class KeyChanges
{
    private readonly OrderedDictionary<(EntryKey Key, int Part), KeyChange> _byKey = [];

    public IReadOnlyList<KeyChange> All => _byKey.Values;

    /// <param name="version">That of a strong key; 0 for any other, and when it is unknown.</param>
    public void Note(TransactionStep step, KeyEventKind kind, long version)
    {
        var change = new KeyChange(step.Key, kind, Receipt: null, version) { Expiry = step.Command!.ExpiryChange };

        // A later change of the expiry must not hide that of the value.
        if (!_byKey.TryAdd((step.Key, step.Part), change, out int at))
            _byKey.SetAt(at, _byKey.GetAt(at).Value.Expiry == ExpiryChange.None ? change with { Expiry = ExpiryChange.None } : change);
    }

    /// <summary>Adds the receipts of a commit.</summary>
    public void Note((StoreKey Key, OperationResult Write)[] written, ContextSeal seal)
    {
        if (written.Length == 0)
            return;
        Dictionary<EntryKey, WriteReceipt> receipts = [];
        foreach ((StoreKey key, OperationResult write) in written)
        {
            if (!key.IsStrong)
                receipts[new EntryKey(key.Bucket, key.Name)] = OrderedCall.ReceiptOf(write, key, seal, report: null);
        }

        for (int at = 0; at < _byKey.Count; at++)
        {
            if (_byKey.GetAt(at).Value is var change && receipts.TryGetValue(change.Key, out WriteReceipt? receipt))
                _byKey.SetAt(at, change with { Receipt = receipt });
        }
    }
}
