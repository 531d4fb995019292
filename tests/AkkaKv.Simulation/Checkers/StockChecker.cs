using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>A request that decrements each key of a stock, over all its attempts.</summary>
internal sealed class StockOrder(long amount)
{
    public long Amount => amount;

    /// <summary>Null unless the outcome is known.</summary>
    public StrongResult? Result { get; set; }

    /// <summary>Every attempt was refused without an effect.</summary>
    public bool IsRefused { get; set; }
}

/// <summary>Checks the orders of one stock. Its keys are the first steps of each request; a further step is a check.</summary>
internal sealed class StockChecker(long units, int keys, IReadOnlyList<StockOrder> orders)
{
    public const string Bounded = "a decrement fails exactly if its key has too little";
    public const string Once = "an order takes its amount once, from all its keys";

    /// <param name="last">A read of the keys after all orders; null if there is none.</param>
    public Violation? Check(StrongResult? last)
    {
        StockOrder[] known = [.. orders.Where(static order => order.Result is not null)];
        foreach (StockOrder order in known)
        {
            long left = LeftOf(order.Result!);
            bool wasClosed = order.Result!.Steps.Skip(keys).Any(static check => check.Version != 0);

            // The repetition of a failed order shows the keys as they are now, so the check may hold again.
            if (order.Result.Succeeded ? left < 0 || wasClosed : left >= order.Amount && order.Result.Steps.Count == keys)
                return new(Bounded, $"an order of {order.Amount} shows {left} units; it has succeeded: {order.Result.Succeeded}");
        }

        if (known.Select(static order => order.Result!).Append(last).OfType<StrongResult>().FirstOrDefault(Differ) is { } torn)
            return new(Once, $"the keys have {string.Join(" and ", torn.Steps.Take(keys).Select(NumberOf))} units");
        StockOrder[] sold = [.. known.Where(static order => order.Result!.Succeeded).OrderByDescending(static one => LeftOf(one.Result!))];
        long before = units;
        foreach (StockOrder order in sold)
        {
            if (LeftOf(order.Result!) + order.Amount > before)
                return new(Once, $"an order of {order.Amount} has left {LeftOf(order.Result!)} of at most {before} units");
            before = LeftOf(order.Result!);
        }

        long open = orders.Where(static order => order is { Result: null, IsRefused: false }).Sum(static order => order.Amount);
        long most = units - sold.Sum(static order => order.Amount);
        return last is not null && (LeftOf(last) > Math.Min(most, before) || LeftOf(last) < most - open)
            ? new(Once, $"{LeftOf(last)} of {units} units are left; {units - most} were sold, and {open} may have been")
            : null;
    }

    private static long LeftOf(StrongResult result) => NumberOf(result.Steps[0]);

    // A counter has the text {"$counter":3}.
    private static long NumberOf(StepResult step) =>
        long.Parse(step.Value.Span.Trim("""[]{}"$counter:"""u8), CultureInfo.InvariantCulture);

    private bool Differ(StrongResult result) => result.Steps.Take(keys).DistinctBy(NumberOf).Count() > 1;
}
