using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Expiry;

/// <summary>A key keeps nothing of the members that came and went. In a command, # is a new number and ~ a value that needs pages.</summary>
public sealed class HistoryTests
{
    private static readonly string[] Buckets = ["db0", "strong:db16"];

    private readonly TestWorld _world = new(expiryInterval: TimeSpan.FromSeconds(1), votes: true);
    private int _number = 1000;

    public HistoryTests()
    {
        _world.ClockOf = _ => DateTimeOffset.UnixEpoch.AddYears(60) + _world.Now;
        _world.Adopt(_world.Topology with { Epoch = 2 });
        _world.Advance(TimeSpan.FromSeconds(10));
    }

    [Theory]
    [InlineData("hset k a 1; hdel k a")]
    [InlineData("hincrby k a 1; hdel k a")]
    [InlineData("hset k a ~ b ~; hdel k a; hdel k b")]
    [InlineData("hincrby k a 1; hexpire k 1 fields 1 a")]
    [InlineData("hset k a 1 b 2; hexpire k 1 fields 1 a; hdel k b")]
    [InlineData("hset k a 1; expire k 100000; hdel k a")]
    [InlineData("sadd k a; spop k")]
    [InlineData("zincrby k 1 a; zpopmin k")]
    [InlineData("rpush k ~ ~; ltrim k 1 0")]
    [InlineData("rpush k ~ ~; expire k 1")]
    [InlineData("incr k; expire k 1")]
    [InlineData("xadd k * a ~; del k")]
    public void An_emptied_collection_is_dead_and_has_no_pages(string lines)
    {
        Run(lines, times: 1);

        foreach (TestStore store in _world.Stores.Values)
        {
            store.Keys(StoreSpace.Pages).ShouldBe(0);
            foreach ((StoreKey key, ReadOnlyMemory<byte> stored) in store.Objects.Where(one => !one.Key.IsSystem))
            {
                SiblingSetCodec.TryDecode(stored, out SiblingSet set).ShouldBeTrue(key.Bucket);
                WriteTraits.LifeOf(key, set).IsDead.ShouldBeTrue(key.Bucket);
            }
        }
    }

    [Theory]
    [InlineData("hset k stays 1", "hset k # v; hdel k #")]
    [InlineData("hset k stays 1", "hincrby k # 1; hdel k #")]
    [InlineData("hset k stays 1", "hincrby k # 1; hpexpire k 5 fields 1 #")]
    [InlineData("sadd k stays", "sadd k #; srem k #")]
    [InlineData("zadd k 0 stays", "zincrby k # #; zpopmax k")]
    [InlineData("rpush k first", "rpush k #; lpop k")]
    [InlineData("rpush k first last", "linsert k before last #; lrem k 1 #")]
    [InlineData("xadd k 1-1 a b", "xadd k maxlen 2 #-1 a b")]
    [InlineData("xadd k 1-1 a b", "xadd k #-1 a b; xdel k #-1")]
    public void A_collection_of_constant_length_has_a_constant_size(string first, string lines)
    {
        const int Rounds = 100;
        Run(first, times: 1);
        Run(lines, times: 20);
        long before = StoredBytes();

        Run(lines, Rounds);

        (StoredBytes() - before).ShouldBeLessThan(Rounds, "less than a byte for each round, because only numbers grow longer");
    }

    private long StoredBytes() => _world.Stores.Values.Max(store => store.Objects.Where(one => !one.Key.IsSystem).Sum(one => one.Object.Length)
        + store.KeysIn(StoreSpace.Pages).Sum(page => store.Object(page, StoreSpace.Pages).Length));

    private void Run(string lines, int times)
    {
        for (int round = 0; round < times; round++, _number++)
        {
            foreach (string line in lines.Replace("#", $"{_number}").Replace("~", new string('v', 5000)).Split("; "))
            {
                foreach (string bucket in Buckets)
                {
                    var transaction = new TestTransaction(_world, _world.Nodes[round % 3], bucket, _world.Random.NextUInt64());
                    transaction.Execute(line).ShouldMatch("^(OK|[a-z0-9 -]+)$", "an error has capitals");
                }
            }

            _world.Advance(TimeSpan.FromMilliseconds(10));
        }

        _world.Advance(TimeSpan.FromMinutes(2));
    }
}
