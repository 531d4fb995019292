using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks a structured value after healing. An update is atomic, so the list tells which updates have taken effect.</summary>
internal sealed class StructureChecker(SimWorld world, EntryKey key, IReadOnlyList<StructureUpdate> updates)
{
    public const string Agreement = "after healing all replicas of a structured value agree";
    public const string Once = "an acknowledged update takes effect once, and a refused one never";
    public const string Increments = "a counter is the sum of its increments";
    public const string Additions = "a member stays in a set until it is removed";
    public const string Removals = "a removed member does not come back";
    public const string Order = "an element follows the one whose context its client has sent";

    private readonly StoreKey _stored = StoreKey.Of(key.Bucket, key.Name.Span);

    /// <summary>The object of all owners; null while they differ.</summary>
    public SiblingSet? AgreedObject()
    {
        NodeStore[] stores = [.. world.Ring.OwnersOf(world.Ring.PartitionOf(_stored), world.Ring.ReplicaCount)
            .Select(owner => world.NodeOf(owner).Life!.Store)];
        ReadOnlyMemory<byte>[] found = Array.ConvertAll(stores, store => ObjectHead.Shared(store.Look(_stored).Object));
        if (!Array.TrueForAll(found, one => one.Span.SequenceEqual(found[0].Span)))
            return null;

        // The only copy of a key cannot be healed, so a damaged page loses it as a damaged record does.
        bool isLost = found[0].IsEmpty || (stores.Length == 1 && world.Damaged.HowMany(_stored, 0, long.MaxValue) > 0);
        return stores[0].WholeSetOf(_stored) ?? (isLost ? SiblingSet.Empty : null);
    }

    public void Check(SiblingSet agreed)
    {
        // No value expires, so any time will do.
        JsonNode? value = StructuredValue.Read(agreed, nowMillis: 0) is { } read ? JsonNode.Parse(read.Payload.Span) : null;
        List<int> list = [.. (value?["list"]?.AsArray() ?? []).Select(static number => (int)number!)];
        HashSet<int> members = [.. (value?["set"]?["$set"]?.AsArray() ?? []).Select(static number => int.Parse((string)number!))];
        foreach (StructureUpdate update in updates)
        {
            int times = list.Count(number => number == update.Number);
            bool isKept = RunEvidence.CopiesLost(world, _stored, update.InvokedAt, long.MaxValue) < world.Line.CopiesKept(update.W, 0);
            bool mustAppear = update.IsAcknowledged && world.Excuses.Checks("structured updates", isKept ? null : Excuses.LostCopies);
            if (times > Math.Min(1, update.Attempts) || (times == 0 && mustAppear))
                world.Fail(Once, $"{update} is {times} times in {value?.ToJsonString()}");
            if (times == 1)
                CheckEffects(update, list, members);
        }

        if ((long?)value?["counter"]?["$counter"] is var sum && (sum ?? 0) != list.Sum())
            world.Fail(Increments, $"{key} has the counter {sum} after the increments {string.Join(", ", list)}");
    }

    // Of an update that ran twice, another copy may count than the one that a client has seen.
    private void CheckEffects(StructureUpdate update, List<int> list, HashSet<int> members)
    {
        bool isRemoved = updates.Any(other => other.Removes == update && list.Contains(other.Number));
        if (!isRemoved && !members.Contains(update.Number))
            world.Fail(Additions, $"the set lacks the member of {update}");
        if (isRemoved && update.Attempts == 1 && members.Contains(update.Number))
            world.Fail(Removals, $"the set has the member of {update}");
        if (update.After is { Attempts: 1 } before && !list.Take(list.IndexOf(update.Number)).Contains(before.Number))
            world.Fail(Order, $"{update} does not follow {before} in {string.Join(", ", list)}");
    }
}
