using System.Text;
using Akka.Actor;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>Reads the hints' database before the node runs.</summary>
internal static class HintDatabase
{
    /// <summary>The refusal of a database without a journal of the node.</summary>
    public const string IsAnother =
        "Akka:HintDatabase names a database that has never held hints of this node, but the node's directory says that they are in one. "
        + "Correct Akka:HintDatabase, or restore the database.";

    private static readonly byte[] Mark = HintEvents.Encode(
        [new HintEdit(StoreKey.Of("akkakv", Encoding.UTF8.GetBytes(HintJournal.LocationOfHints)), new byte[] { 1 })]);

    /// <summary>Counts the keys of some journals.</summary>
    /// <exception cref="HintDatabaseException">The database did not answer in time.</exception>
    public static Task<int> CountAsync(ActorSystem system, HintJournalPlan plan, IReadOnlyList<string> parts, TimeSpan timeout) =>
        AskAsync(system, plan, parts, first: null, timeout);

    /// <summary>True when the database has held hints of the node.</summary>
    /// <exception cref="HintDatabaseException">The database did not answer in time.</exception>
    public static async Task<bool> IsMarkedAsync(ActorSystem system, HintJournalPlan plan, TimeSpan timeout) =>
        await AskAsync(system, plan, [HintJournal.LocationOfHints], first: null, timeout) > 0;

    /// <summary>Marks the database as the one that holds the node's hints.</summary>
    /// <exception cref="HintDatabaseException">The database did not answer in time.</exception>
    public static Task MarkAsync(ActorSystem system, HintJournalPlan plan, TimeSpan timeout) =>
        AskAsync(system, plan, [HintJournal.LocationOfHints], Mark, timeout);

    private static async Task<int> AskAsync(
        ActorSystem system, HintJournalPlan plan, IReadOnlyList<string> parts, byte[]? first, TimeSpan timeout)
    {
        var found = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        IActorRef actor = system.ActorOf(Props.Create(() => new HintInspection(plan, parts, first, found)));
        try
        {
            return await found.Task.WaitAsync(timeout);
        }
        catch (TimeoutException)
        {
            throw new HintDatabaseException($"it did not answer within {timeout.TotalSeconds} s.");
        }
        finally
        {
            system.Stop(actor);
        }
    }
}

/// <summary>The hints' database cannot be used now.</summary>
internal sealed class HintDatabaseException(string reason) : Exception(reason);
