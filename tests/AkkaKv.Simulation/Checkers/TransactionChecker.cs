using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Searches for one order of all transactions and single commands that agrees with real time and with every reply.</summary>
/// <remarks>
/// That is linearizability with all accounts as one object. A statement that was read shows which write came before each of its
/// numbers (Kingsbury and Alvaro, "Elle", 2020). So an account's state is only its last number and its length, and few orders remain.
/// </remarks>
internal sealed class TransactionChecker(IReadOnlyList<Booking> history)
{
    public const string Serial = "transactions and single commands are strictly serializable";

    // The last number of a statement that no client has read. The orders of such writes need not be told apart.
    private const int Unseen = ushort.MaxValue;
    private const int AccountBits = 32;

    // For each booking that has taken effect: a time by which it had.
    private readonly Dictionary<int, long> _effective = [];

    // For each number that was read: the number before it, or 0.
    private readonly Dictionary<(int Account, int Number), int> _before = [];

    // For each account: from when on its length may count a write that the search leaves out.
    private readonly Dictionary<int, long> _uncountedFrom = [];

    /// <returns>Null when there is such an order.</returns>
    public Violation? Check() => (Learn() ?? Search()) is { } story ? new Violation(Serial, story) : null;

    // A booking with an unknown outcome has committed if its number was read. Then its own reads count too.
    private string? Learn()
    {
        var readers = new Queue<Booking>(history.Where(static one => one.CommittedAt is not null));
        foreach (Booking booking in readers)
            _effective.Add(booking.Number, booking.CommittedAt!.Value);
        while (readers.TryDequeue(out Booking? reader))
        {
            foreach (BookingStep step in reader.Steps)
            {
                if ((step.Error ?? Learn(step, _effective[reader.Number], readers)) is { } problem)
                    return $"{reader}; {problem}";
            }
        }

        return null;
    }

    private string? Learn(BookingStep read, long readBy, Queue<Booking> readers)
    {
        int previous = 0;
        foreach (int number in read.Found ?? [])
        {
            Booking? writer = history.ElementAtOrDefault(number - 1);
            if (writer is not { IsRefused: false } || writer.Invoked > readBy || writer.WriteOf(read.Account) is not { AddsNumber: true })
                return $"{read.Account} cannot have {number}: {writer}";
            if (!_before.TryAdd((read.Account.Index, number), previous) && _before[(read.Account.Index, number)] != previous)
                return $"{number} follows both {previous} and {_before[(read.Account.Index, number)]} in {read.Account}: {writer}";
            if (_effective.TryAdd(number, readBy))
                readers.Enqueue(writer);
            previous = number;
        }

        return null;
    }

    // Each unknown outcome doubles the search. One whose number was never read explains a statement only if it deletes.
    private string? Search()
    {
        List<Call> calls = [];
        foreach (Booking booking in history.Where(static one => !one.IsRefused))
        {
            long? returned = _effective.TryGetValue(booking.Number, out long by) ? by : null;
            bool matters = returned is not null || Array.Exists(booking.Steps, static step => step.Verb == StepVerb.Delete);
            if (matters)
                calls.Add(new Call(this, booking, returned));
            foreach (BookingStep write in booking.Steps.Where(step => !matters && step.AddsNumber))
                _uncountedFrom.TryAdd(write.Account.Index, booking.Invoked);
        }

        if (Linearizability.Search(calls) is not Call impossible)
            return null;
        IEnumerable<Booking> recent = calls.Where(call => call.Invoked <= impossible.Returned).Select(static call => call.Booking);
        return $"no order explains {impossible.Booking}. The last bookings:\n    {string.Join("\n    ", recent.TakeLast(12))}";
    }

    private Int128? After(Call call, Int128 state)
    {
        foreach (BookingStep step in call.Booking.Steps)
        {
            int shift = step.Account.Index * AccountBits;
            (int last, int count) = ((ushort)(state >> shift), (ushort)(state >> (shift + 16)));
            if (call.Returned is { } returned && !Explains(step, last, count, returned))
                return null;
            if (step.Resets)
                (last, count) = (0, 0);
            if (step.AddsNumber)
            {
                bool wasRead = _before.TryGetValue((step.Account.Index, call.Booking.Number), out int before);
                if (wasRead && before != last)
                    return null;
                (last, count) = (wasRead ? call.Booking.Number : Unseen, count + 1);
            }

            state = (state & ~((Int128)uint.MaxValue << shift)) | ((Int128)(uint)(last | (count << 16)) << shift);
        }

        return state;
    }

    private bool Explains(BookingStep step, int last, int count, long returned) => step.Found is { } found
        ? found.LastOrDefault() == last
        : _uncountedFrom.GetValueOrDefault(step.Account.Index, long.MaxValue) <= returned
            || ((step.FoundCount ?? count) == count && step.FoundAny != (count == 0));

    private sealed record Call(TransactionChecker Checker, Booking Booking, long? Returned) : IAtomicCall
    {
        public long Invoked => Booking.Invoked;

        public Int128? After(Int128 state) => Checker.After(this, state);
    }
}
