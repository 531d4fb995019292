using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>One attempt of a transaction.</summary>
/// <param name="BeganTicks">The wall clock at its first attempt. It decides only which transaction waits.</param>
public readonly record struct TransactionId(Address Coordinator, ulong Number, long BeganTicks)
{
    public bool IsOlderThan(TransactionId other) => (BeganTicks, Number).CompareTo((other.BeganTicks, other.Number)) < 0;
}
