using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Buckets;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Overfills two buckets that evict: one with commands, and one with plain puts that leave siblings.</summary>
/// <remarks>The checkers of the other workloads show that no other bucket loses a key.</remarks>
internal sealed class CacheWorkload(SimWorld world, long durationTicks) : IWorkload
{
    public const string Bounded = "a healed cache is within its size on every owner";

    private const string Database = "db7";
    private const string Plain = "cache";
    private const int Keys = 24;
    private const int Requests = 400;
    private const int ValueBytes = 100;
    private const long SettlingTicksMax = 60 * TimeSpan.TicksPerSecond;

    // The last owner evicts at this multiple of the size.
    private const double HighestMark = 1.12;

    private static readonly string[] Buckets = [Database, Plain];

    private readonly RandomSource _random = world.Streams.Of("caches");
    private readonly List<(EntryKey Name, EvictionChecker Checker)> _keys = [];
    private readonly OpenSteps _steps = new(world);
    private int _numbers;

    public bool IsOver => _steps.AreOver;

    // The default quorums of a simulated node do not overlap above three replicas.
    private RequestOptions Strict => new(N: null, world.Shape.Majority, world.Shape.Majority, QuorumMode.Strict, TimeSpan.FromSeconds(1.5));

    public static bool Uses(StoreKey key) => key.Bucket is Database or Plain;

    public void Start()
    {
        _keys.AddRange(from bucket in Buckets
                       from number in Enumerable.Range(0, Keys)
                       select (EntryKey.FromText(bucket, $"k{number}"), new EvictionChecker(world, $"{bucket}/k{number}")));

        // A change may fail under faults.
        for (int round = 0; round < 3; round++)
            _steps.Later(round * durationTicks / 3, Configure);
        for (int request = 0; request < Requests; request++)
            _steps.Later((long)(_random.NextDouble() * durationTicks), UseAnyKey);
    }

    public void Check()
    {
        // An eviction is a delete, which needs a majority of N.
        string? excuse = world.Members.Count > world.Ring.ReplicaCount / 2 ? null : Excuses.NoOrder;
        if (world.Excuses.Checks("sizes of caches", excuse) && world.Persists(() => Overfull() is not null, SettlingTicksMax, Second / 2))
            world.Fail(Bounded, Overfull()!);
        _keys.ForEach(key => Read(key.Name, key.Checker));
        world.RunUntil(() => IsOver, long.MaxValue);
    }

    private void Configure()
    {
        var edit = new BucketEdit(Buckets, Empties: false, new BucketSettings { EvictAboveBytes = _random.Of(1, 600, 1500) });
        if (AnyMember() is not { IsUp: true } node)
            return;
        var actor = new Address(node.Id, ActorRole.Buckets, 0);
        Action<Message?> answered = _steps.Awaiting(static _ => { });
        world.Calls.Ask(node, actor, to => new BucketEditRequest(edit, RequestOptions.Default, to), 5 * Second, answered);
    }

    private void UseAnyKey()
    {
        (EntryKey key, EvictionChecker checker) = _keys[_random.Next(_keys.Count)];
        if (_random.Chance(0.5))
        {
            Read(key, checker);
            return;
        }

        (int number, long invoked) = (++_numbers, world.Now);
        byte[] value = Encoding.ASCII.GetBytes($"{number}".PadRight(ValueBytes));
        var set = new CommandOperation(["set"u8.ToArray(), key.Name.ToArray(), value], IsResp3: false);
        Ask(key, RequestOf, reply =>
        {
            if (reply is PutResponse { Result.IsSuccess: true } or GatewayOperationResponse { Result.IsSuccess: true })
                checker.NoteWrite(number, invoked);
        });

        Message RequestOf(Address to) => key.Bucket == Database
            ? new GatewayOperationRequest(key, set, Strict, to)
            : new GatewayPutRequest(key, new PutRequest(value) { LastWriteWins = true }, Strict, to);
    }

    private void Read(EntryKey key, EvictionChecker checker)
    {
        (long invoked, bool isCommand) = (world.Now, key.Bucket == Database);
        Ask(key, to => new GatewayGetRequest(key, Strict, to) { IsCommand = isCommand }, reply =>
        {
            if ((reply as GetResponse)?.Result.ValueOrDefault is not { } entry || !world.Excuses.Checks("reads of caches", ExcuseOf(key)))
                return;
            int[] found = [.. entry.Siblings.Select(static one => int.Parse(one.Value.Span, CultureInfo.InvariantCulture))];
            checker.CheckRead(invoked, found, isLinearizable: isCommand);
        });
    }

    private string? ExcuseOf(EntryKey key) =>
        world.Disks.Losses.Count > 0 || world.LivingDead.Count > 0 || world.Members.Any(world.Line.WasDeclaredDead)
        || world.Damaged.HowMany(StoreKey.Of(key.Bucket, key.Name.Span), 0, world.Now) > 0 ? Excuses.LostCopies
        : key.Bucket == Database && !world.Shape.Refuses ? Excuses.Unordered
        : null;

    // Each group of partitions may keep one key beyond its share.
    private string? Overfull() => (
        from node in world.Members
        from bucket in Buckets
        let size = world.Line.EnteredBy(node)?.Buckets.Find(bucket)?.Settings?.EvictAboveBytes
        let held = SizesOf(node, bucket)
        where held.Skip(3 * node.Life!.Loops).Sum() > size * HighestMark
        select $"{node.Id} holds {held.Sum()} bytes in {held.Length} keys of {bucket}, whose size is {size}").FirstOrDefault();

    private int[] SizesOf(SimNode node, string bucket) =>
    [
        .. from key in node.Life!.Store.KeysOf(StoreSpace.Objects)
           where key.Bucket == bucket && world.Ring.Owns(node.Id, world.Ring.PartitionOf(key))
           let bytes = node.Life.Store.WholeSetOf(key)?.Plain.ToArray().Sum(static value => value.Content.Payload.Length) ?? 0
           where bytes > 0
           orderby bytes descending
           select bytes,
    ];

    private SimNode AnyMember() => _random.Of<SimNode>([.. world.Members]);

    private void Ask(EntryKey key, Func<Address, Message> request, Action<Message?> answered) =>
        StructureSession.Ask(world, AnyMember(), key, request, _steps.Awaiting(answered));
}
