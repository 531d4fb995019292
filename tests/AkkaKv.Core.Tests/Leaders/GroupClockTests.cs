using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;

namespace AkkaKv.Core.Tests.Leaders;

public sealed class GroupClockTests
{
    private static readonly StoreKey Stored = StoreKey.Of("db0", "k"u8);

    private readonly OriginWorld _cluster = new(nodes: 3);

    // How far all clocks are ahead.
    private TimeSpan _error;

    public GroupClockTests()
    {
        // A node uses its own clock while that is so near to the median.
        World.ClockOf = node => World.WallNow + World.Now + _error + TimeSpan.FromMilliseconds(node == Leader ? 400 : 0);
        World.Advance(TimeSpan.FromSeconds(5));
    }

    private TestWorld World => _cluster.World;

    private NodeId Leader => _cluster.LeaderOf("k");

    private NodeId Follower => _cluster.OtherThanLeadersOf("k");

    [Theory]
    [InlineData("set k v", "pexpire k 1000", "exists k", false)]
    [InlineData("set k v", "pexpire k 1000", "del k", false)]
    [InlineData("set k v", "pexpire k 1000", "exists k", true)]
    [InlineData("rpush k v", "pexpire k 1000", "llen k", false)]
    [InlineData("hset k f v g v", "hpexpire k 1000 fields 1 f", "hexists k f", false)]
    public void An_expired_value_stays_gone_under_a_leader_with_a_slower_clock(string write, string expire, string read, bool isHeld)
    {
        World.RunAll(Leader, write, expire);
        World.Advance(TimeSpan.FromMilliseconds(1010));
        (isHeld ? _cluster.Begin(Follower).Commit(read) : World.RunAll(Follower, read)[0]).ShouldBe("0");

        _cluster.Kill(Leader);

        World.RunAll(Follower, read).ShouldBe(["0"]);
    }

    [Fact]
    public void An_older_transaction_does_not_keep_a_value_that_a_read_has_seen_expire()
    {
        World.RunAll(Leader, "set k v px 100");
        TestTransaction older = _cluster.Begin(Follower);
        older.Run("get other");
        World.Advance(TimeSpan.FromMilliseconds(110));
        World.RunAll(Follower, "get k").ShouldBe([""]);

        older.Execute("persist k").ShouldBe("PreconditionFailed");

        World.RunAll(Follower, "get k").ShouldBe([""]);
    }

    [Fact]
    public void Only_the_first_read_of_an_expired_value_appends_and_none_changes_its_key()
    {
        World.RunAll(Leader, "set k v px 1000");
        World.Advance(TimeSpan.FromMilliseconds(1010));
        byte[] stored = World.Stores[Leader].Object(Stored).ToArray();
        World.RunAll(Follower, "get k").ShouldBe([""]);
        World.Advance(TimeSpan.FromSeconds(2));
        int writes = World.Stores[Leader].Writes;

        World.RunAll(Follower, "get k").ShouldBe([""]);

        World.Stores[Leader].Writes.ShouldBe(writes);
        World.Stores[Leader].Object(Stored).ToArray().ShouldBe(stored);
    }

    [Fact]
    public void The_time_of_wrong_clocks_neither_stops_nor_hastens_later_expiries()
    {
        World.RunAll(Leader, "set k v px 1000");
        SetClocks(TimeSpan.FromMinutes(1));
        World.RunAll(Leader, "get k").ShouldBe([""]);
        SetClocks(TimeSpan.Zero);

        World.RunAll(Leader, "set soon v px 1000", "set late v px 53000");
        World.Advance(TimeSpan.FromSeconds(2));
        World.RunAll(Leader, "get soon").ShouldBe([""]);
        World.Advance(TimeSpan.FromSeconds(50));
        World.RunAll(Leader, "get late").ShouldBe(["v"]);
    }

    private void SetClocks(TimeSpan error)
    {
        _error = error;
        World.Advance(TimeSpan.FromSeconds(5));
    }
}
