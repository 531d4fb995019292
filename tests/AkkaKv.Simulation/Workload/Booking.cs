using System.Globalization;
using System.Text;
using AkkaKv.Core.Operations;

namespace AkkaKv.Simulation.Workload;

internal enum StepVerb
{
    Read,
    Append,
    Set,

    /// <summary>Reads and sets.</summary>
    Swap,
    Delete,
}

/// <summary>One command of a booking, and what its reply says about the statement before it.</summary>
internal sealed class BookingStep(Account account, StepVerb verb, int number)
{
    public Account Account => account;

    public StepVerb Verb => verb;

    public CommandOperation Command => account.CommandOf(verb, number);

    public bool AddsNumber => verb is not (StepVerb.Read or StepVerb.Delete);

    public bool Resets => verb is not (StepVerb.Read or StepVerb.Append);

    public int[]? Found { get; set; }

    public int? FoundCount { get; private set; }

    public bool? FoundAny { get; private set; }

    /// <summary>An error of the command itself, which no step should get.</summary>
    public string? Error { get; private set; }

    public void Take(ReadOnlyMemory<byte> reply)
    {
        string text = Encoding.ASCII.GetString(reply.Span).TrimEnd();
        if (text.StartsWith('-'))
            Error = text;
        else if (verb is StepVerb.Read or StepVerb.Swap)
            Found = Account.StatementOf(reply);
        else if (verb == StepVerb.Delete)
            FoundAny = text != ":0";
        else if (text is [':', .. var length])
            FoundCount = (int.Parse(length, CultureInfo.InvariantCulture) / account.EntryLength) - 1;
    }

    public void ForgetReply() => (Found, FoundCount, FoundAny, Error) = (null, null, null, null);

    public override string ToString() =>
        $"{verb} {account} {(Found is null ? "" : $"[{string.Join(' ', Found)}]")}{FoundCount}{FoundAny}{Error}".TrimEnd();
}

/// <summary>A transaction or a single command, as its client knows it. It writes an account at most once.</summary>
/// <param name="Number">From 1. It is the value of its writes.</param>
/// <param name="Way">How it was sent.</param>
internal sealed record Booking(int Number, BookingStep[] Steps, long Invoked, string Way)
{
    public int Node { get; init; }

    /// <summary>When it was acknowledged.</summary>
    public long? CommittedAt { get; set; }

    /// <summary>It certainly had no effect.</summary>
    public bool IsRefused { get; set; }

    public BookingStep? WriteOf(Account account) => Array.Find(Steps, step => step.Account == account && step.Verb != StepVerb.Read);

    public override string ToString() => $"booking {Number}, {Way} at node-{Node + 1}, {Invoked / 1e4:0.000} ms to "
        + $"{(CommittedAt is { } at ? $"{at / 1e4:0.000}" : IsRefused ? "a refusal" : "unknown")}: "
        + string.Join(", ", Steps.AsEnumerable());
}
