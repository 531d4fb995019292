using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Scans a healed cluster through its members in turn, and compares the pages with the stores of the owners.</summary>
internal sealed class ScanInspection(SimWorld world)
{
    /// <summary>The promise about scans.</summary>
    public const string Promise = "a scan lists every key once";

    private const long PatienceTicks = 5 * TimeSpan.TicksPerSecond;
    private const int RetriesMax = 5;

    public void Run()
    {
        List<StoreKey> before = Held();
        var listed = new HashSet<StoreKey>();
        int retries = 0;
        ulong? cursor = 0;
        for (int turn = 0; cursor is { } from && world.Violation is null; turn++)
        {
            if (Ask(world.Members[turn % world.Members.Count], from) is not { MissingOwners.Count: 0 } page)
            {
                if (++retries > RetriesMax)
                    world.Fail(Promise, $"the owners did not list the keys from {from:x16}");
                world.Wait(TimeSpan.TicksPerSecond / 2);
                continue;
            }

            cursor = page.NextCursor;
            if (page.Keys.FirstOrDefault(key => !listed.Add(StoreKey.Of(key.Bucket, key.Name.Span))) is { } twice)
                world.Fail(Promise, $"{twice} is listed twice");
        }

        // Keys may be reaped meanwhile.
        if (world.Violation is null && before.Intersect(Held()).FirstOrDefault(key => !listed.Contains(key)) is { } missing)
            world.Fail(Promise, $"{missing} is not listed");
    }

    private List<StoreKey> Held() =>
    [
        .. world.Members.SelectMany(node =>
            node.Life!.Store.KeysOf(StoreSpace.Objects).Where(key => world.Ring.Owns(node.Id, world.Ring.PartitionOf(key))))
            .Where(key => key.Bucket != StrongNames.Prefix && !world.Ring.Buckets.IsRetired(key)).Select(static key => key.In(0)),
    ];

    private KeyPage? Ask(SimNode node, ulong cursor)
    {
        Message? reply = null;
        var gateway = new Address(node.Id, ActorRole.Gateway, 0);
        world.Calls.Ask(node, gateway, replyTo => new GatewayScanRequest(null, cursor, replyTo), PatienceTicks, message => reply = message);
        world.RunUntil(() => reply is not null, world.Now + PatienceTicks);
        return (reply as ScanResponse)?.Result.ValueOrDefault;
    }
}
