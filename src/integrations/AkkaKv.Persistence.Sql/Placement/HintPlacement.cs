using Akka.Actor;
using AkkaKv.Node.Events;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Persistence.Sql.Hints;

namespace AkkaKv.Persistence.Sql.Placement;

/// <summary>
/// Ensures that a node's hints are in one place, its log or a database. Hints are never moved: an operator who chooses the other place
/// waits until this one is empty.
/// </summary>
/// <param name="system">Has the plugins of the hints' database.</param>
internal sealed class HintPlacement(ActorSystem system, NodeSettings settings, Action<NodeEvent> log)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    // The journals of all partitions are read.
    private static readonly TimeSpan LeaveTimeout = TimeSpan.FromMinutes(5);

    private const string WaitUntilNone = "until `akkakv hints` shows none of this node";

    private string Directory => settings.Node.DataDirectory;

    private string Kind => settings.Akka.Hints.ToString().ToLowerInvariant();

    /// <summary>Checks both places. The store must be open, so that no other process uses the directory.</summary>
    /// <returns>The journals of the hints; null where the hints are in the log.</returns>
    /// <exception cref="AkkaKvConfigurationException">The other place holds hints, or cannot be checked.</exception>
    public Task<HintJournalPlan?> PlaceAsync(NodeStore store) =>
        settings.Akka.Hints == HintKeeping.Log ? LeaveDatabaseAsync() : UseDatabaseAsync(store);

    private async Task<HintJournalPlan?> LeaveDatabaseAsync()
    {
        if (settings.Store.Kind == StoreKind.Memory || HintLocation.ReadFrom(Directory) is not { } location)
            return null;
        if (settings.Akka.HintDatabase is null
            && string.Equals(location.Kind, nameof(HintKeeping.PostgreSql), StringComparison.OrdinalIgnoreCase))
        {
            throw Refuse(
                $"Akka:Hints is log, but hints of this node may be in a database of {location.Kind}, and Akka:HintDatabase is not set. "
                + "Set it as it was before, so that the node can check that no hint is left there.");
        }

        int left = await CountAsync(new HintJournalPlan(location.Owner), location);
        if (left > 0)
        {
            throw Refuse(
                $"Akka:Hints is log, but {left} keys with hints for other nodes are in the database of {location.Kind}. Start with "
                + $"Akka:Hints={location.Kind} {WaitUntilNone}.");
        }

        HintLocation.RemoveFrom(Directory);
        return null;
    }

    private async Task<int> CountAsync(HintJournalPlan plan, HintLocation location)
    {
        try
        {
            await RequireMarkAsync(plan);
            string[] parts = [.. Enumerable.Range(0, location.Partitions).Select(HintJournal.PartOf)];
            return await HintDatabase.CountAsync(system, plan, parts, LeaveTimeout);
        }
        catch (HintDatabaseException failure)
        {
            throw Refuse(
                $"Akka:Hints is log, but hints of this node may be in the database of {location.Kind}, which cannot be checked: "
                + $"{failure.Message} Repair the database, or start with Akka:Hints={location.Kind}.");
        }
    }

    private async Task<HintJournalPlan?> UseDatabaseAsync(NodeStore store)
    {
        // A store with another voter id may have lost data, so hints that were stored under the former id are not its own.
        HintLocation? known = HintLocation.ReadFrom(Directory);
        var location = new HintLocation(Kind, $"akkakv-hints-{store.Identity.VoterId:x16}", store.Partitions);
        RequireNoneElsewhere(store, known, location);
        var plan = new HintJournalPlan(location.Owner);
        if (known != location)
        {
            await BeginAsync(plan, location);
            return plan;
        }

        try
        {
            await RequireMarkAsync(plan);
            return plan;
        }
        catch (HintDatabaseException failure)
        {
            // A database that is down must not prevent a node from serving.
            log(new NodeEvent(
                NodeEventId.HintDatabaseUnavailable,
                NodeEventLevel.Warning,
                $"The hints' database cannot be used at the start: {failure.Message} The node starts without it, and refuses hints "
                + "until it works."));
            return plan with { IsConfirmed = false };
        }
    }

    private void RequireNoneElsewhere(NodeStore store, HintLocation? known, HintLocation location)
    {
        if (store.HintKeys is > 0 and var inLog)
        {
            throw Refuse(
                $"Akka:Hints is {Kind}, but {inLog} keys with hints for other nodes are in the log of {Directory}. Start with "
                + $"Akka:Hints=log {WaitUntilNone}.");
        }

        if (known is not null && known.Kind != location.Kind)
        {
            throw Refuse(
                $"Akka:Hints is {Kind}, but {Directory} says that hints are in a database of {known.Kind}. Start with "
                + $"Akka:Hints={known.Kind} {WaitUntilNone}, then once with Akka:Hints=log and the same Akka:HintDatabase.");
        }

        if (known is not null && known.Owner == location.Owner && known != location)
        {
            throw Refuse(
                $"The hints in the database are divided into {known.Partitions} partitions, as {Directory} says, but the cluster has "
                + $"{location.Partitions}. Replace the node with an empty directory.");
        }
    }

    // The database before the directory: a directory that names a database has used it.
    private async Task BeginAsync(HintJournalPlan plan, HintLocation location)
    {
        try
        {
            await HintDatabase.MarkAsync(system, plan, Timeout);
        }
        catch (HintDatabaseException failure)
        {
            throw Refuse(
                $"The first start with Akka:Hints={Kind} needs the database, which cannot be used: {failure.Message} Start the "
                + "database, or correct Akka:HintDatabase.");
        }

        location.WriteTo(Directory);
    }

    private async Task RequireMarkAsync(HintJournalPlan plan)
    {
        if (!await HintDatabase.IsMarkedAsync(system, plan, Timeout))
            throw Refuse(HintDatabase.IsAnother);
    }

    private static AkkaKvConfigurationException Refuse(string reason) => new([reason]);
}
