using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Upgrades;

/// <summary>A model of the bookings that a release without logs has run, and of those that its stop has interrupted.</summary>
/// <remarks>Each booking has the outcome that its client may have got, so the bank's checker judges the upgrade by them.</remarks>
internal sealed class EarlierBookings(SimWorld world, RandomSource random, Bank bank, EarlierCopies copies)
{
    private enum Ending
    {
        Acknowledged,
        Refused,
        Unknown,
    }

    private Reach AnyReach => random.Of(Reach.None, Reach.One, Reach.One, Reach.Majority);

    public void Run()
    {
        for (int left = random.Next(12); left > 0; left--)
            Book([random.Of<Account>(bank.Accounts)], steps => Write(steps[0], Reach.Majority));

        // No write follows one that a majority may lack, so each account is in one interrupted booking.
        foreach (Account[] some in bank.Accounts.OrderBy(_ => random.NextUInt64()).Chunk(random.Between(1, 4)))
            Book(some, steps => steps is [var only] ? Write(only, AnyReach) : Commit(steps));
    }

    // The product only reads this format. The intents of the model have one command, and no draft.
    private static ReadOnlyMemory<byte> Encode(Intent intent)
    {
        var output = new ByteWriter(128);
        output.Bytes([1, intent.Grows ? (byte)1 : (byte)0]);
        output.VarInt((ulong)intent.NowMillis);
        output.UInt64(intent.Decision.Record);
        output.VarInt(intent.Decision.Sequence);
        output.Block(intent.Basis.Span);
        output.VarInt(1);
        output.VarInt((ulong)intent.Commands[0].Parts.Length);
        foreach (byte[] part in intent.Commands[0].Parts)
            output.Block(part);
        output.UInt64(intent.Commands[0].Seed);
        return output.Written;
    }

    private void Book(Account[] accounts, Func<BookingStep[], Ending> run)
    {
        if (random.Chance(0.2))
            copies.BeginTerm();
        int number = bank.History.Count + 1;
        BookingStep[] steps = Array.ConvertAll(accounts, account => new BookingStep(account, VerbOf(account), number));
        Ending ending = run(steps);
        bank.History.Add(new Booking(number, steps, world.Now, "a write of the earlier release")
        {
            CommittedAt = ending == Ending.Acknowledged ? world.Now : null,
            IsRefused = ending == Ending.Refused,
        });
        world.Trace.Tell?.Invoke($"{bank.History[^1]}");
        world.Wait(1);
    }

    private StepVerb VerbOf(Account account) =>
        random.Chance(0.8) ? StepVerb.Append : account.Kind == AccountKind.Text && random.Chance(0.5) ? StepVerb.Set : StepVerb.Delete;

    private Ending Write(BookingStep step, Reach reach)
    {
        copies.Apply(step.Account.Stored, IntentOf(step, decision: default), reach);
        return reach == Reach.Majority ? Ending.Acknowledged : Ending.Unknown;
    }

    // The coordinator writes the record and the intents at the same time, then the outcome, and then applies the intents.
    private Ending Commit(BookingStep[] steps)
    {
        var decision = new DecisionId(random.NextUInt64(), Sequence: (ulong)random.Between(1, 3));
        StoreKey[] keys = Array.ConvertAll(steps, static step => step.Account.Stored);
        Intent[] intents = Array.ConvertAll(steps, step => IntentOf(step, decision));
        var aborted = new DecisionRecord(decision.Sequence, IsCommitted: false, copies.NowMillis, []);
        DecisionRecord staged = aborted with { Keys = keys, Staged = new(Holder: 1, Generation: 0) };
        Ending ending = random.Of(Ending.Acknowledged, Ending.Acknowledged, Ending.Unknown, Ending.Unknown, Ending.Refused);
        foreach ((StoreKey key, Intent intent) in keys.Zip(intents))
            copies.Mark(key, Encode(intent), ending == Ending.Acknowledged ? Reach.Majority : AnyReach);

        if (ending == Ending.Refused)
        {
            // The record has the abort, is still that of the transaction before, or is gone.
            Record(random.Of(aborted, aborted with { Sequence = decision.Sequence - 1 }), random.Of(Reach.Majority, Reach.None));
            return ending;
        }

        Record(staged, ending == Ending.Acknowledged ? Reach.Majority : random.Of(Reach.One, Reach.Majority));
        if (ending == Ending.Acknowledged)
            bank.DependsOn(DecisionRecord.KeyOf(decision.Record));
        if (ending == Ending.Acknowledged && Record(aborted with { IsCommitted = true, Keys = keys }, AnyReach) == Reach.Majority)
        {
            foreach ((StoreKey key, Intent intent) in keys.Zip(intents))
                copies.Apply(key, intent, AnyReach);
        }

        return ending;

        Reach Record(DecisionRecord record, Reach reach)
        {
            copies.Mark(DecisionRecord.KeyOf(decision.Record), record.Encode(), reach);
            return reach;
        }
    }

    private Intent IntentOf(BookingStep step, DecisionId decision) =>
        new(decision, copies.NowMillis, copies.BasisOf(step.Account.Stored), [step.Command], Grows: step.AddsNumber);
}
