using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Leaders;

public sealed class FullStoreTests
{
    private const string Refused = "NotAttempted";

    private readonly TestWorld _world = OrderWorld.Of(3);

    private NodeId[] Owners => _world.CandidatesOf(OrderWorld.Key);

    [Theory]
    [InlineData("set k v", "expire k 100", "1")]
    [InlineData("set k v", "getex k ex 100", "v")]
    [InlineData("incr k", "expire k 100", "1")]
    [InlineData("hset k f v", "expire k 100", "1")]
    [InlineData("hset k f v g w", "hdel k f", "1")]
    [InlineData("rpush k a b c", "ltrim k 1 1", "OK")]
    [InlineData("zadd k 1 a 2 b", "zpopmin k", "a 1")]
    [InlineData("xadd k 1 f v;xadd k 2 f v", "xdel k 1", "1")]
    [InlineData("xadd k 1 f v;xadd k 2 f v", "xtrim k maxlen 0", "2")]
    [InlineData("xadd k 1 f v", "xadd k 2 f v", Refused)]
    [InlineData("set k v", "set k w ex 100", Refused)]
    public void Full_owners_take_the_commands_that_lead_to_free_space(string before, string command, string reply)
    {
        Array.ForEach(before.Split(';'), line => Run(line));
        Fill(Owners);

        Run(command).ShouldBe(reply);
    }

    [Fact]
    public void A_read_and_a_delete_do_not_share_the_refusal_of_a_write()
    {
        Run("set k v");
        Fill(Owners);

        _world.RunToEnd(Owners[2], "append k x", "get k", "set k w", "get k").ShouldBe([Refused, "v", Refused, "v"]);
        _world.RunToEnd(Owners[2], "del k", "set k w").ShouldBe(["1", Refused]);
    }

    [Fact]
    public void Writes_are_refused_until_a_majority_has_space()
    {
        Fill(Owners);
        for (int write = 0; write < 100; write++, _world.Advance(TimeSpan.FromMilliseconds(300)))
            Run("set k v").ShouldBe(Refused);

        Fill(Owners[0]);
        _world.Advance(TimeSpan.FromSeconds(1));

        Run("set k v").ShouldBe("OK");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(9000)]
    public void A_list_can_be_emptied_when_its_followers_have_filled_up(int bytes)
    {
        Run($"rpush k a b {new string('x', bytes)}");
        Fill(Owners[1], Owners[2]);
        // The leader learns it from the responses to this write, which the reserves take.
        Run("rpush k last").ShouldBe("4");
        for (int write = 0; write < 30; write++, _world.Advance(TimeSpan.FromMilliseconds(300)))
            Run("rpush k more").ShouldBe(Refused);

        (Run("lpop k"), Run("llen k")).ShouldBe(("a", "3"));
    }

    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 3)]
    [InlineData(9000, 1)]
    [InlineData(9000, 3)]
    public void A_list_can_be_emptied_when_its_first_leader_is_full_and_behind(int bytes, int full)
    {
        Run($"rpush k a b {new string('x', bytes)}");
        Fill(Owners[0]);
        Run("llen k").ShouldBe("3");
        _world.Advance(TimeSpan.FromSeconds(1));
        Run("rpush k last").ShouldBe("4");
        Fill(Owners[..full]);
        _world.Advance(TimeSpan.FromSeconds(10));

        (Run("lpop k"), Run("llen k")).ShouldBe(("a", "3"));
    }

    private string Run(string line) => _world.Run(Owners[2], line);

    private void Fill(params NodeId[] full) => Array.ForEach(Owners, node => _world.Stores[node].IsFull = full.Contains(node));
}
