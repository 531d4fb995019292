using AkkaKv.Core.Backups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Compares a backup that reports one instant with what the clients know.</summary>
/// <param name="leftOut">The members that the backup lacks.</param>
internal sealed class InstantChecker(SimWorld world, SettledCopy backup, long beganAt, int leftOut)
{
    public const string Whole = "a backup of one instant has all of a transaction or nothing of it";
    public const string Closed = "a backup of one instant has every write that was acknowledged before it, or before a write in it";
    public const string Uploaded = "a key has all of an upload or nothing of it";

    /// <param name="bank">Null in a run without transactions.</param>
    public void Check(IReadOnlyList<ChainLink> links, Bank? bank)
    {
        bool checksBank = bank is not null && world.Excuses.Checks(
            "backups with transactions",
            bank.HasUnordered ? Excuses.Unordered : bank.Excuse ?? bank.Accounts.Select(one => ExcuseOf(one.Stored, since: 0)).Max());
        (Account[] accounts, List<Booking> history) = checksBank ? (bank!.Accounts, bank.History) : ([], []);
        int[][] statements = Array.ConvertAll(accounts, account => StatementOf(account.Stored));
        Booking[] booked = [.. statements.SelectMany(static numbers => numbers).Distinct().Select(number => history[number - 1])];
        ChainLink[] linked = [.. links.Where(link => backup.ObjectOf(link.Key).Count > 0)];

        // The instant is no earlier than the beginning of any write in the backup.
        long instant = booked.Select(static one => one.Invoked).Concat(linked.Select(static one => one.Invoked)).Append(beganAt).Max();
        string backupAt = $"a backup after {instant / 1e4:0.000} ms";
        foreach (ChainLink link in links.Where(link => link.AcknowledgedAt < instant))
        {
            if (world.Excuses.Checks("plain writes before a backup", ExcuseOf(link)) && !linked.Contains(link))
                world.Fail(Closed, $"{backupAt} lacks {link}");
        }

        foreach (Booking booking in booked.Union(history.Where(one => one.CommittedAt < instant)))
        {
            if (Array.Find(accounts, account => IsMissing(booking, account, statements[account.Index], history)) is { } wrong)
                world.Fail(booked.Contains(booking) ? Whole : Closed, $"in {backupAt}, {wrong} does not have once: {booking}");
        }

        // Two owners may have committed uploads concurrently. The list then has both.
        foreach ((int upload, int elements) in UploadSession.Keys.SelectMany(key => StatementOf(key).CountBy(static number => number)))
        {
            if (elements != UploadSession.Elements)
                world.Fail(Uploaded, $"{backupAt} has {elements} elements of upload {upload}");
        }
    }

    // A SET or DEL may have followed it. Even a refused one counts: it may have been under way at the instant.
    private static bool IsMissing(Booking booking, Account account, int[] statement, List<Booking> history) =>
        booking.WriteOf(account) is { AddsNumber: true } && statement.Count(number => number == booking.Number) switch
        {
            0 => !history.Exists(other => other != booking && !(other.CommittedAt < booking.Invoked)
                && other.WriteOf(account) is { Resets: true } reset && (!reset.AddsNumber || statement.Contains(other.Number))),
            var times => times > 1,
        };

    // A sloppy write may have counted a hint. Once that has expired, its only copy can be on the member that was left out.
    private string? ExcuseOf(ChainLink link) =>
        leftOut > 0 && world.Counted[(int)Counter.HintsExpired] > 0 && beganAt - link.Invoked > world.Shape.HintLifetime
            ? Excuses.LostCopies
            : ExcuseOf(link.Key, link.Invoked);

    private string? ExcuseOf(StoreKey key, long since) => leftOut + RunEvidence.CopiesLost(world, key, since, world.Now)
        >= world.Line.CopiesKept(w: null, ringEpoch: 0) ? Excuses.LostCopies : null;

    private int[] StatementOf(StoreKey key)
    {
        if (key.IsStrong)
            return Account.StatementOf(backup.RegisterOf(key).KeyOf(key.Name)?.Render().Payload ?? default);
        SiblingSet set = backup.ObjectOf(key);
        IEnumerable<ValueContent?> values = set.Plain.ToArray().Select(static one => one.Content).Append(StructuredValue.Read(set, 0));
        return [.. values.SelectMany(static value => Account.StatementOf(value?.Payload ?? default))];
    }
}
