using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Buckets;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Empties buckets while members are cut off, and uses them through these members before, meanwhile and on their return.</summary>
internal sealed class BucketWorkload(SimWorld world, SimNetwork network, long durationTicks) : IWorkload
{
    public const string Purged = "the keys of an emptied bucket leave every store";

    private const int Rounds = 3;
    private const long PurgeTicksMax = 99_500 * TimeSpan.TicksPerMillisecond;
    private const string Prefix = "emptied-";
    private const string OrderedKey = "commands";

    private static readonly string[] Keys = [OrderedKey, "updates-1", "updates-2"];

    private readonly RandomSource _random = world.Streams.Of("buckets");
    private readonly EmptyingChecker[] _buckets = [new(world, Prefix + 1), new(world, Prefix + 2)];
    private readonly OpenSteps _steps = new(world);
    private int _numbers;

    public bool IsOver => _steps.AreOver;

    // A node that has lost its disk, or was declared dead, is one more that does not know of an emptying.
    private bool IsIntact => world.Disks.Losses.Count == 0 && world.LivingDead.Count == 0;

    public static bool Uses(StoreKey key) => key.Bucket.StartsWith(Prefix, StringComparison.Ordinal);

    public void Start()
    {
        for (int round = 0; round < Rounds; round++)
        {
            EmptyingChecker bucket = _buckets[round % _buckets.Length];
            _steps.Later(round * durationTicks / Rounds, () => RunRound(bucket));
        }
    }

    public void Check()
    {
        if (world.Persists(() => RetiredKey() is not null, PurgeTicksMax, Second / 2))
            world.Fail(Purged, $"{RetiredKey()} is still stored");
        foreach (EmptyingChecker bucket in _buckets.Where(one => IsIntact || IsLastEmptyingKnown(one.Bucket)))
            Array.ForEach(Keys, key => CheckAtEnd(bucket, key));
    }

    // An emptying is lost with the directories of all members that knew it. If no directory is left, the cluster is founded again.
    private bool IsLastEmptyingKnown(string bucket) => world.Ring.Buckets.GenerationOf(bucket) is > 0 and var last
        && world.Members.Any(node => world.Line.EnteredBy(node)?.Buckets.GenerationOf(bucket) == last);

    private void RunRound(EmptyingChecker bucket)
    {
        int partition = world.Ring.PartitionOf(StoreKey.Of(bucket.Bucket, Encoding.ASCII.GetBytes(Keys[^1])));
        SimNode owner = world.Nodes[SimNode.IndexOf(world.Ring.OwnersOf(partition)[0])];
        SimNode[] away = [.. new[] { owner, AnyMember() }.Take(_random.Of(0, 1, 1, 1, 2))];
        long absence = _random.Micros(500_000, 2_500_000);

        // This write is made in the old generation, and reaches the other owners with the news of the return.
        _steps.Later(absence + (Second / 20), () => Add(bucket, Keys[^1], owner));
        Use(bucket, away, after: 0, within: Second / 10);
        _steps.Later(Second / 10, () => CutOff(away, absence));
        Use(bucket, away, after: Second / 10, within: Second / 5);
        _steps.Later(Second / 4, () => Empty(bucket, away));
        Use(bucket, away, after: (Second / 10) + absence, within: Second / 5);
    }

    // The members that are away still reach each other.
    private void CutOff(SimNode[] away, long ticks)
    {
        double resetChance = _random.Of(0, 0, 0.5);
        foreach (SimLink link in network.Links.Where(link => IsAway(link.From) != IsAway(link.To)))
        {
            network.Block(link, ticks);
            if (link.IsConnected && _random.Chance(resetChance))
                network.Reset(link);
        }

        bool IsAway(int node) => Array.Exists(away, one => one.Index == node);
    }

    private void Empty(EmptyingChecker bucket, SimNode[] away)
    {
        (SimNode node, long invoked, var edit) = (AnyMember(), world.Now, new BucketEdit([bucket.Bucket], Empties: true));
        if (!node.IsUp)
            return;
        var actor = new Address(node.Id, ActorRole.Buckets, 0);
        var clients = new RequestOptions(W: _random.Chance(0.7) ? world.Ring.OwnersPerPartition : null);
        world.Calls.Ask(node, actor, to => new BucketEditRequest(edit, clients, to), 5 * Second, _steps.Awaiting(reply =>
        {
            bucket.NoteEmptying(invoked, (reply as BucketEditResponse)?.Outcome ?? BucketEditOutcome.Unknown, clients.W is not null);
            if (clients.W is null && away is [var first, ..])
                _steps.Later(1, () => Add(bucket, Keys[^1], first, lowChance: 1));
            Use(bucket, away, after: 0, within: _random.Of(Second / 1000, Second / 10));
        }));
    }

    private void Use(EmptyingChecker bucket, SimNode[] away, long after, long within)
    {
        foreach (string key in Keys)
        {
            SimNode node = away.Length > 0 && _random.Chance(0.6) ? _random.Of(away) : AnyMember();
            _steps.Later(after + 1 + (long)(_random.NextDouble() * within), () =>
            {
                long invoked = world.Now;
                if (_random.Chance(0.75))
                    Add(bucket, key, node);
                else
                    Read(bucket, key, node, RequestOptions.Default, found => bucket.CheckGone(invoked, IsIntact ? found : []));
            });
        }
    }

    private void Add(EmptyingChecker bucket, string name, SimNode node, double lowChance = 0.2)
    {
        (EntryKey key, int number, long invoked) = (EntryKey.FromText(bucket.Bucket, name), ++_numbers, world.Now);
        var options = new RequestOptions(W: name != OrderedKey && _random.Chance(lowChance) ? 1 : null, Timeout: TimeSpan.FromSeconds(1.5));
        var command = new CommandOperation([.. $"sadd {name} {number}".Split(' ').Select(Encoding.ASCII.GetBytes)], IsResp3: false);
        Ask(node, key, RequestOf, reply =>
        {
            if (reply is PutResponse { Result.IsSuccess: true } or GatewayOperationResponse { Result.IsSuccess: true })
                bucket.Additions.Add(new Addition(name, number, invoked, world.Now, HasQuorum: options.W is null));
        });

        Message RequestOf(Address to) => name == OrderedKey
            ? new GatewayOperationRequest(key, command, options, to)
            : new GatewayPutRequest(key, new Update().Include("", $"{number}").ToPut(), options, to);
    }

    private void Read(EmptyingChecker bucket, string name, SimNode node, RequestOptions options, Action<HashSet<int>> found)
    {
        EntryKey key = EntryKey.FromText(bucket.Bucket, name);
        Ask(node, key, to => new GatewayGetRequest(key, options, to), reply =>
        {
            if ((reply as GetResponse)?.Result.ValueOrDefault is { } entry)
            {
                found([.. entry.Siblings.SelectMany(static value => JsonNode.Parse(value.Value.Span)!["$set"]!.AsArray())
                    .Select(static member => int.Parse((string)member!, CultureInfo.InvariantCulture))]);
            }
        });
    }

    private void CheckAtEnd(EmptyingChecker bucket, string key)
    {
        var all = new RequestOptions(R: world.Ring.OwnersPerPartition, Mode: QuorumMode.Strict);
        StoreKey stored = world.Ring.Buckets.Current(StoreKey.Of(bucket.Bucket, Encoding.ASCII.GetBytes(key)));
        Read(bucket, key, AnyMember(), all, found =>
        {
            bucket.CheckGone(world.Now, found);
            bool isKept = IsIntact && world.Damaged.HowMany(stored, 0, world.Now) == 0;
            if (world.Excuses.Checks("keys of emptied buckets", isKept ? null : Excuses.LostCopies))
                bucket.CheckKept(key, found);
        });
        world.RunUntil(() => IsOver, long.MaxValue);
    }

    // The settled members have entered the newest decision, unless most voters have lost it with their directories.
    private string? RetiredKey() => world.Members
        .SelectMany(node => (node.Life?.Store.KeysOf(StoreSpace.Objects) ?? [])
            .Where((world.Line.EnteredBy(node)?.Buckets ?? world.Ring.Buckets).IsRetired)
            .Select(key => $"{key} on {node.Id}"))
        .FirstOrDefault();

    private SimNode AnyMember() => _random.Of<SimNode>([.. world.Members]);

    private void Ask(SimNode node, EntryKey key, Func<Address, Message> request, Action<Message?> answered) =>
        StructureSession.Ask(world, node, key, request, _steps.Awaiting(answered));
}
