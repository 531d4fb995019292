using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks the statements that committed transactions have read.</summary>
/// <remarks>Source: appended lists show the order of all writes; Kingsbury and Alvaro, "Elle", 2020.</remarks>
internal sealed class TransactionChecker(SimWorld world, Bank bank)
{
    public const string Total = "transfers never change the total of the accounts";
    public const string Once = "an acknowledged transaction takes effect once, and a refused one never";
    public const string Serial = "transactions have a serial order";

    private readonly Booking[] _committed = [.. bank.History.Where(static booking => booking.CommittedAt is not null)];
    private readonly List<(Booking Earlier, Booking Later)> _order = [];

    public void Check()
    {
        foreach (Booking audit in _committed.Where(one => one.Seen.Count == bank.Accounts.Length))
        {
            int total = audit.Seen.Values.SelectMany(static statement => statement).Where(amount => Of(amount).Written.Length == 2).Sum();
            if (total != 0)
                world.Fail(Total, $"{audit} has read a total of {total}");
        }

        Array.ForEach(bank.Accounts, Check);

        // What is left without the bookings that nothing precedes has a cycle.
        for (int removed = 1; removed > 0;)
        {
            HashSet<int> preceded = [.. _order.Select(static pair => pair.Later.Amount)];
            removed = _order.RemoveAll(pair => !preceded.Contains(pair.Earlier.Amount));
        }

        if (_order.Count > 0)
            world.Fail(Serial, $"there is a cycle at or before {_order.MinBy(static pair => pair.Earlier.Amount).Earlier}");
    }

    private Booking Of(int amount) => bank.History[Math.Abs(amount) - 1];

    private void Check(Account account)
    {
        Booking[] readers = Array.FindAll(_committed, one => one.Seen.ContainsKey(account));
        int[] longest = readers.Select(one => one.Seen[account]).MaxBy(static statement => statement.Length) ?? [];
        Booking[] writers = Array.ConvertAll(longest, Of);
        if (longest.Distinct().Count() < longest.Length || Array.Exists(writers, static one => !one.MayAppear))
            world.Fail(Once, $"{account} has a repeated or a refused booking: {string.Join(' ', longest)}");
        _order.AddRange(writers.Zip(writers.Skip(1)));
        foreach (Booking reader in readers)
        {
            int[] seen = reader.Seen[account];
            if (Array.Find(_committed, one => one.CommittedAt < reader.Invoked && one.Written.Contains(account)
                && !seen.Contains(one.Amount) && !seen.Contains(-one.Amount)) is { } lost)
                world.Fail(Once, $"{reader} misses the acknowledged {lost} on {account}");
            if (!longest.AsSpan().StartsWith(seen))
                world.Fail(Serial, $"{reader} has read {string.Join(' ', seen)} of {account}, and another one {string.Join(' ', longest)}");
            if (seen.Length > 0)
                _order.Add((writers[seen.Length - 1], reader));
            if (seen.Length < writers.Length && writers[seen.Length].Amount != reader.Amount)
                _order.Add((reader, writers[seen.Length]));
        }
    }
}
