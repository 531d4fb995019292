using AkkaKv.Api;

namespace AkkaKv.Core.Transactions;

/// <summary>The keys of a transaction that have blocked clients. These come before any part that follows a change of their key.</summary>
internal sealed class AwaitedKeys
{
    private readonly HashSet<EntryKey> _keys = [];

    /// <summary>The first part that has changed one of the keys; null for none.</summary>
    public int? WakingPart { get; private set; }

    public bool Has(EntryKey key) => _keys.Contains(key);

    public void Add(TransactionStep step, bool isChange)
    {
        _keys.Add(step.Key);
        WakingPart = isChange ? Math.Min(step.Part, WakingPart ?? step.Part) : WakingPart;
    }
}
