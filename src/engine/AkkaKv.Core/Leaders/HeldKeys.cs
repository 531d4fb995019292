using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Leaders;

internal enum HoldStage : byte
{
    /// <summary>The transaction runs commands on its copies. Its holds may end at any time, and its next task then fails.</summary>
    Running,

    /// <summary>An entry has its changes as a prepare. Only a decision ends its holds.</summary>
    Prepared,

    /// <summary>It holds nothing.</summary>
    Ended,
}

/// <summary>What one leader knows of a transaction: the keys that it has used in this group, each with its own copy.</summary>
internal sealed class LeaderTransaction(TransactionId id, long nowMillis)
{
    public TransactionId Id => id;

    /// <summary>All its commands run at this time, in Unix milliseconds.</summary>
    public long NowMillis => nowMillis;

    /// <summary>In the order of their first use.</summary>
    public List<KeyCopy> Copies { get; } = [];

    public HoldStage Stage { get; set; }

    /// <summary>The leader has given it a key as a blocked client, so no later command may see the element that it will take.</summary>
    public bool IsWoken { get; init; }

    /// <inheritdoc cref="HoldTask.IsSpanning"/>
    public bool IsSpanning { get; set; }

    /// <summary>Its holds end at this time, unless it is prepared.</summary>
    public TimeSpan LeaseEnd { get; set; }

    /// <summary>The newest entry that it has read; 0 for none.</summary>
    public long SeenIndex { get; set; }

    /// <summary>The steps that it has run.</summary>
    public long Steps { get; set; }

    /// <summary>Its commit, and the garbage collections beside its copies, may pause the node for seconds.</summary>
    public bool IsLarge => Steps >= LargeTransactions.StepsMin || ChangeBytes + FilledBytes >= LargeTransactions.BytesMin;

    /// <summary>The first copies that its commit has encoded ahead, and whether it has done a slice of them since the last tick.</summary>
    public (int Copies, bool IsResting) Ahead { get; set; }

    /// <summary>The sum of <see cref="KeyCopy.ChangeBytes"/> over its copies.</summary>
    public long ChangeBytes { get; set; }

    /// <summary>The entries of the collections that it has built piece by piece.</summary>
    public long FilledBytes { get; set; }

    /// <summary>Its changes, once it has finished with more than one entry takes; else null.</summary>
    public KeyWrite[]? LargeWrites { get; set; }

    /// <summary>As in its latest task.</summary>
    public bool WithoutContext { get; set; }
}

/// <summary>Tells at one tick which transactions have lost their coordinators.</summary>
internal readonly record struct CoordinatorCheck(TimeSpan Now, NodeId Self, IReadOnlySet<NodeId> Reachable)
{
    /// <summary>True when the coordinator is unreachable, or has been silent until the end of its lease.</summary>
    public bool IsGone(TransactionId transaction, TimeSpan leaseEnd) =>
        Now >= leaseEnd || (transaction.Coordinator.Node is var node && node != Self && !Reachable.Contains(node));
}

/// <summary>The holds of one term. They are only in the leader's memory.</summary>
/// <remarks>
/// Invariant: a held key gets no version but that of its holder. So a copy's start is still the key's newest version at its commit.
/// </remarks>
internal sealed class HeldKeys(BlockedClients blocked, RegisterRuns registers)
{
    private readonly Dictionary<StoreKey, KeyCopy> _byKey = [];
    private readonly OrderedDictionary<ulong, LeaderTransaction> _byNumber = [];

    public int Count => _byKey.Count;

    public bool HasTransactions => _byNumber.Count > 0;

    public bool HasLarge => HasTransactions && _byNumber.Values.Any(static one => one.IsLarge);

    /// <summary>Holds have ended since the leader last reset this.</summary>
    public bool HasNews { get; set; }

    public KeyCopy? Find(StoreKey key) => _byKey.Count > 0 ? _byKey.GetValueOrDefault(key) : null;

    public LeaderTransaction? Find(ulong transaction) => _byNumber.Count > 0 ? _byNumber.GetValueOrDefault(transaction) : null;

    /// <returns>Null when no transaction but the given one matches.</returns>
    public LeaderTransaction? FindOther(LeaderTransaction than, Predicate<LeaderTransaction> matches) =>
        _byNumber.Values.FirstOrDefault(other => other != than && matches(other));

    /// <summary>Lets later tasks find a transaction. One that ends within its first task needs no such record.</summary>
    public void Keep(LeaderTransaction transaction, TimeSpan now)
    {
        _byNumber.TryAdd(transaction.Id.Number, transaction);
        transaction.LeaseEnd = now + RenewTask.Lease;
    }

    public KeyCopy Take(LeaderTransaction transaction, StoreKey key)
    {
        KeyCopy copy = key.IsStrong ? new RegisterCopy(key, transaction, registers) : new ValueCopy(key, transaction);
        Invariant.Require(_byKey.TryAdd(key, copy), "a key has one holder", key);
        copy.HasBlockedClients = blocked.Has(key);
        transaction.Copies.Add(copy);
        return copy;
    }

    public void End(LeaderTransaction transaction)
    {
        Invariant.Require(transaction.Stage != HoldStage.Ended, "a transaction ends once", transaction.Id.Number);
        (transaction.Stage, HasNews) = (HoldStage.Ended, true);
        if (_byNumber.Count > 0)
            _byNumber.Remove(transaction.Id.Number);
        foreach (KeyCopy copy in transaction.Copies)
        {
            _byKey.Remove(copy.Key);
            blocked.OnChanged(copy.Key);
        }
    }

    /// <summary>Ends a transaction, unless it is prepared or unknown.</summary>
    public void Release(ulong number)
    {
        if (Find(number) is { Stage: HoldStage.Running } transaction)
            End(transaction);
    }

    /// <summary>Ends the transactions whose coordinators are silent or unreachable.</summary>
    public void OnTick(CoordinatorCheck check)
    {
        for (int at = _byNumber.Count - 1; at >= 0; at--)
        {
            LeaderTransaction one = _byNumber.GetAt(at).Value;
            one.Ahead = one.Ahead with { IsResting = false };
            if (check.IsGone(one.Id, one.IsLarge ? one.LeaseEnd + LargeTransactions.LeaseMargin : one.LeaseEnd))
                Release(one.Id.Number);
        }
    }
}
