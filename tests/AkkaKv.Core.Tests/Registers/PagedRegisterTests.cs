using AkkaKv.Core.Raft;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed class PagedRegisterTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 4);
    private readonly int[] _nodes;

    public PagedRegisterTests()
    {
        _nodes = _world.Ranked();
        Run(0, $"rpush key {string.Join(' ', Enumerable.Range(0, 3000))}");
    }

    [Fact]
    public void An_entry_carries_the_change_of_a_large_list()
    {
        _world.Trace.Clear();

        Run(3, "rpush key last").ShouldBe(":3001\r\n");

        _world.Trace.SelectMany(sent => OrderWorld.RaftMessagesOf(sent.Message)).OfType<AppendRequest>()
            .SelectMany(append => append.Entries).Max(entry => entry.Body.Length).ShouldBeInRange(1, 512);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void An_owner_that_has_missed_changes_gets_them_before_it_counts(int behind)
    {
        _world.Split(_world.Nodes[_nodes[behind]]);
        Run(3, "rpush key a").ShouldBe(":3001\r\n");
        Run(3, "rpush key b").ShouldBe(":3002\r\n");
        _world.Heal();
        _world.Split(_world.Nodes[_nodes[(behind + 1) % 3]]);

        Run(behind, "rpop key 2").ShouldBe("*2\r\n$1\r\nb\r\n$1\r\na\r\n");
    }

    private string Run(int rank, string line) => _world.Await(_world.Start(_nodes[rank], Put(""), OrderWorld.CommandOf(line))).Text();
}
