using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Compares what the indexes say with the merge of the records that their owners held when they answered.</summary>
internal sealed class ListingChecker(SimWorld world) : IWorldObserver
{
    public const string Promise = "a listing or a count finds what a read of the same owners would find";

    // A coordinator that ends sooner has not timed out, so it has used the response of every owner that it asked.
    private const long TimelyTicks = TimeSpan.TicksPerSecond / 4;

    private readonly Dictionary<Address, Evidence> _listings = [];

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        switch (message)
        {
            case ReplicaScanRequest { Query: not null } request:
                _listings.TryAdd(from, new Evidence(request, world.Now));
                break;
            case ReplicaScanResponse { Part: not { IsUnexamined: true } } done when _listings.TryGetValue(to, out Evidence? evidence):
                // After a duplicate it is unknown which response counts.
                if (!evidence.Owners.Add(from.Node))
                    _listings.Remove(to);
                else if (done.Outcome == ReplicaOutcome.Done)
                    Collect(evidence, process.Store, (int)from.Number);
                break;
            case ListingResponse reply when _listings.Remove(from, out Evidence? evidence):
                if (reply.Result.ValueOrDefault is { IsUnavailable: false } listing
                    && world.Excuses.Checks("listings", ExcuseOf(evidence, listing)))
                    Check(evidence, listing);
                break;
            default: break;
        }
    }

    private static bool HasValue(StoreKey key, SiblingSet set, long now) => key.IsStrong
        ? RegisterState.Of(set).Decode() is { } content && content.Names.Any(name => content.KeyOf(name)!.Value.IsVisibleAt(now))
        : StructuredValue.HasAnyValue(set, now);

    private string? ExcuseOf(Evidence evidence, Listing listing) =>
        world.Now - evidence.Began >= TimelyTicks ? "an owner was late" : listing.Disputed.Count > 0 ? "the owners differ" : null;

    private void Collect(Evidence evidence, NodeStore store, int partition)
    {
        foreach (StoreKey key in store.KeysOf(StoreSpace.Objects))
        {
            if (world.Ring.PartitionOf(key) != partition || !key.IsIn(evidence.Request.Bucket) || !evidence.Query.Includes(key.Name.Span))
                continue;
            if (store.Look(key).Outcome == StoreOutcome.Done && store.WholeSetOf(key) is { } set)
                evidence.Merged[key] = evidence.Merged.GetValueOrDefault(key, SiblingSet.Empty).Merge(set);
            else
                evidence.Damaged.Add(key);
        }
    }

    private void Check(Evidence evidence, Listing listing)
    {
        HashSet<StoreKey> open = [.. evidence.Damaged, .. listing.Keys.Where(static one => !one.HasValue).Select(static one => one.Key)];
        HashSet<StoreKey> live = [.. evidence.Merged
            .Where(one => !open.Contains(one.Key) && IsCovered(one.Key) && HasValue(one.Key, one.Value, evidence.Query.NowMillis))
            .Select(static one => one.Key)];
        StoreKey[] listed = [.. listing.Keys.Select(static one => one.Key).Except(open)];
        long counted = listing.Buckets.Sum(static one => one.Sum.Keys);
        if (evidence.Query.View == IndexView.Sums ? counted != live.Count && evidence.Damaged.Count == 0 : !live.SetEquals(listed))
        {
            world.Fail(Promise, $"{evidence.Query.View} counts {counted} and lists [{string.Join(' ', listed.AsEnumerable())}], "
                + $"but {string.Join(' ', evidence.Owners)} hold [{string.Join(' ', live)}]");
        }

        bool IsCovered(StoreKey key) => evidence.Query.View == IndexView.ByHash
            ? key.Hash >= evidence.Request.FirstHash && (listing.NextHash is not { } next || key.Hash < next)
            : listing.LastName is not { } last || key.Name.Span.SequenceCompareTo(last) * (evidence.Query.Descending ? -1 : 1) <= 0;
    }

    private sealed record Evidence(ReplicaScanRequest Request, long Began)
    {
        public IndexQuery Query => Request.Query!;

        public HashSet<NodeId> Owners { get; } = [];

        public HashSet<StoreKey> Damaged { get; } = [];

        public Dictionary<StoreKey, SiblingSet> Merged { get; } = [];
    }
}
