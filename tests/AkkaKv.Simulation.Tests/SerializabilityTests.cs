using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;

namespace AkkaKv.Simulation.Tests;

/// <summary>A booking is its start, its end (? for unknown, ! for refused), and its steps as verb.account.reply.</summary>
public sealed class SerializabilityTests
{
    [Theory]
    [InlineData("write skew", "0 9 Read.0. Append.1", "0 9 Read.1. Append.0")]
    [InlineData("a lost update", "0 9 Read.0. Set.0", "0 9 Read.0. Set.0")]
    [InlineData("a split read", "0 9 Set.0 Set.1", "0 9 Read.0.(1) Read.1.")]
    [InlineData("mixed writes", "0 5 Set.0 Set.1", "0 5 Set.0 Set.1", "6 7 Read.0.(1)", "6 7 Read.1.(2)")]
    [InlineData("a stale read", "0 1 Set.0", "2 3 Read.0.")]
    [InlineData("a lost delete", "0 1 Set.0", "2 3 Delete.0", "4 5 Read.0.(1)")]
    [InlineData("a SET replaces an intent", "0 9 Read.0. Set.0 Set.1", "1 2 Set.0", "3 4 Read.1.")]
    [InlineData("a later write without an earlier one", "0 9 Read.0. Read.1.(3)", "1 2 Set.0", "3 4 Set.1")]
    [InlineData("a refused write appears", "0 ! Set.0", "2 3 Read.0.(1)")]
    [InlineData("a write appears twice", "0 1 Append.0", "2 3 Read.0.(1)(1)")]
    [InlineData("a write that was read is undone", "0 ? Set.0", "2 3 Read.0.(1)", "4 5 Read.0.")]
    [InlineData("half of an unknown outcome", "0 ? Set.0 Set.1", "2 3 Read.0.(1)", "4 5 Read.1.")]
    [InlineData("one length twice", "0 9 Append.0.:1", "0 9 Append.0.:1")]
    [InlineData("two deletes of one value", "0 1 Set.3", "2 9 Delete.3.:1", "2 9 Delete.3.:1")]
    public void An_anomaly_is_found(string name, params string[] bookings) => CheckerOf(bookings).Check().ShouldNotBeNull(name);

    [Theory]
    [InlineData("another order than that of the starts", "0 9 Append.3.:2", "1 8 Append.3.:1", "10 11 Read.3.(2)(1)")]
    [InlineData("a late unknown delete", "0 ? Delete.0", "1 2 Set.0", "3 4 Read.0.(2)", "5 6 Read.0.")]
    [InlineData("an unknown write without an effect", "0 ? Read.1.(9) Set.0", "2 3 Read.0.")]
    [InlineData("an unknown write that only a length shows", "0 ? Append.0", "2 3 Append.0.:2")]
    [InlineData("a read of its own write", "0 1 Append.0 Read.0.(1)", "2 3 Swap.0.(1)", "4 5 Read.0.(2)")]
    public void A_serial_history_passes(string name, params string[] bookings) => CheckerOf(bookings).Check().ShouldBeNull(name);

    private static TransactionChecker CheckerOf(string[] bookings)
    {
        Account[] accounts = [.. Enumerable.Range(0, 4).Select(at => new Account(at, EntryKey.FromText("b", $"k{at}"), AccountKind.List))];
        return new([.. bookings.Select(line => line.Split(' ')).Select((words, at) =>
            new Booking(at + 1, [.. words.Skip(2).Select(step => StepOf(step.Split('.'), at + 1))], NumberOf(words[0]), "a test")
            {
                CommittedAt = words[1] is "?" or "!" ? null : NumberOf(words[1]),
                IsRefused = words[1] == "!",
            })]);

        BookingStep StepOf(string[] parts, int number)
        {
            var step = new BookingStep(accounts[NumberOf(parts[1])], Enum.Parse<StepVerb>(parts[0]), number);
            if (parts is [_, _, var reply])
                step.Take(Encoding.ASCII.GetBytes(reply));
            return step;
        }
    }

    private static int NumberOf(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
