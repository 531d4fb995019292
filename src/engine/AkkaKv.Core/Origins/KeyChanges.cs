using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Origins;

/// <summary>The last change of each key of a transaction, in the order of the first ones.</summary>
internal sealed class KeyChanges
{
    private readonly OrderedDictionary<EntryKey, KeyChange> _byKey = [];

    public IReadOnlyList<KeyChange> All => _byKey.Values;

    /// <param name="version">That of a strong key; 0 for any other, and when it is unknown.</param>
    public void Note(TransactionStep step, KeyEventKind kind, long version)
    {
        var change = new KeyChange(step.Key, kind, Receipt: null, version) { Expiry = step.Command!.ExpiryChange };

        // A later change of the expiry must not hide that of the value.
        if (!_byKey.TryAdd(step.Key, change, out int at))
            _byKey.SetAt(at, _byKey.GetAt(at).Value.Expiry == ExpiryChange.None ? change with { Expiry = ExpiryChange.None } : change);
    }

    /// <summary>Adds the receipts of a commit.</summary>
    public void Note((StoreKey Key, OperationResult Write)[] written, ContextSeal seal)
    {
        foreach ((StoreKey key, OperationResult write) in written)
        {
            if (!key.IsStrong && _byKey.TryGetValue(new EntryKey(key.Bucket, key.Name), out KeyChange? change, out int at))
                _byKey.SetAt(at, change with { Receipt = OrderedCall.ReceiptOf(write, key, seal, report: null) });
        }
    }
}
